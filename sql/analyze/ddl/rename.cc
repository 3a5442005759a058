// ALTER ... RENAME.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"

namespace quorate::sql {

Result<Rename> DdlAnalyzer::rename(const PgQuery__RenameStmt& s) {
  Rename out;
  out.new_name = text_of(s.newname);
  out.cascade = s.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
  out.if_exists = s.missing_ok != 0;
  if (s.relation != nullptr) out.name = name_of(*s.relation);
  out.only = s.relation != nullptr && !s.relation->inh;
  using Kind = Rename::Kind;
  switch (s.rename_type) {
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
    case PG_QUERY__OBJECT_TYPE__OBJECT_ATTRIBUTE:
    case PG_QUERY__OBJECT_TYPE__OBJECT_COLUMN:
      out.kind = Kind::kColumn;
      out.old_part = text_of(s.subname);
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABCONSTRAINT:
      out.kind = Kind::kConstraint;
      out.old_part = text_of(s.subname);
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
      out.kind = Kind::kSchema;
      out.name.name = text_of(s.subname);
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_DATABASE:
      out.kind = Kind::kDatabase;
      out.name.name = text_of(s.subname);
      break;
    default:
      return unimplemented(parsed_.tag());
  }
  return out;
}

Result<Rename> DdlAnalyzer::set_schema(const PgQuery__AlterObjectSchemaStmt& s) {
  PgQuery__RenameStmt same{};
  same.rename_type = s.object_type;
  same.relation = s.relation;
  same.newname = s.newschema;
  same.missing_ok = s.missing_ok;
  ASSIGN_OR_RETURN(Rename out, rename(same));
  out.moves = true;
  return out;
}

}  // namespace quorate::sql
