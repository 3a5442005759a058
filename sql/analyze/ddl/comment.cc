// COMMENT ON.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"

namespace quorate::sql {

Result<Comment> DdlAnalyzer::comment(const PgQuery__CommentStmt& s) {
  using Kind = Comment::Kind;
  Comment out;
  out.text = text_of(s.comment);
  switch (s.objtype) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
      out.kind = Kind::kTable;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW:
      out.kind = Kind::kMaterializedView;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
      out.kind = Kind::kView;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
      out.kind = Kind::kIndex;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
      out.kind = Kind::kSequence;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN:
      out.kind = Kind::kColumn;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABCONSTRAINT:
      out.kind = Kind::kConstraint;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
      out.kind = Kind::kSchema;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_DATABASE:
      out.kind = Kind::kDatabase;
      break;
    default:
      return a_.unsupported("COMMENT on this kind of object");
  }
  if (s.object->node_case != PG_QUERY__NODE__NODE_LIST) {
    out.name.name = string_of(s.object);
    return out;
  }
  Node* const* names = s.object->list->items;
  size_t n = s.object->list->n_items;
  if (out.kind == Kind::kColumn || out.kind == Kind::kConstraint) {
    if (n < 2) return a_.fail(sqlstate::kSyntaxError, "column name must be qualified");
    out.part = string_of(names[--n]);
  }
  out.name = name_of_list(names, n);
  return out;
}

}  // namespace quorate::sql
