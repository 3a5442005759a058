// CREATE EXTENSION, ALTER EXTENSION, DROP EXTENSION and COMMENT ON EXTENSION.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"

namespace quorate::sql {

std::optional<Ddl> DdlAnalyzer::extension(const Node& n) {
  constexpr auto kExtension = PG_QUERY__OBJECT_TYPE__OBJECT_EXTENSION;
  ChangeExtension out;
  if (n.node_case == PG_QUERY__NODE__NODE_CREATE_EXTENSION_STMT) {
    const PgQuery__CreateExtensionStmt& s = *n.create_extension_stmt;
    out.names.emplace_back(s.extname);
    out.may_skip = s.if_not_exists != 0;
    for (size_t i = 0; i < s.n_options; ++i) {
      const PgQuery__DefElem& option = *s.options[i]->def_elem;
      if (text_of(option.defname) == "cascade") out.cascade = true;
      if (text_of(option.defname) == "schema") out.schema = string_of(option.arg);
      if (text_of(option.defname) == "new_version") out.version = string_of(option.arg);
    }
  } else if (n.node_case == PG_QUERY__NODE__NODE_DROP_STMT &&
             n.drop_stmt->remove_type == kExtension) {
    out.kind = ChangeExtension::Kind::kDrop;
    out.names = strings(n.drop_stmt->objects, n.drop_stmt->n_objects);
    out.may_skip = n.drop_stmt->missing_ok != 0;
    out.cascade = n.drop_stmt->behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
  } else if (n.node_case == PG_QUERY__NODE__NODE_COMMENT_STMT &&
             n.comment_stmt->objtype == kExtension) {
    out.kind = ChangeExtension::Kind::kComment;
    out.names.push_back(string_of(n.comment_stmt->object));
    out.comment = text_of(n.comment_stmt->comment);
  } else if (n.node_case == PG_QUERY__NODE__NODE_ALTER_EXTENSION_STMT) {
    const PgQuery__AlterExtensionStmt& s = *n.alter_extension_stmt;
    out.kind = ChangeExtension::Kind::kUpdate;
    out.names.emplace_back(s.extname);
    if (s.n_options > 0) out.version = string_of(s.options[0]->def_elem->arg);
  } else if (n.node_case == PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT &&
             n.alter_object_schema_stmt->object_type == kExtension) {
    out.kind = ChangeExtension::Kind::kSetSchema;
    out.names.push_back(string_of(n.alter_object_schema_stmt->object));
    out.schema = n.alter_object_schema_stmt->newschema;
  } else {
    return std::nullopt;
  }
  return out;
}

}  // namespace quorate::sql
