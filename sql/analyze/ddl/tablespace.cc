// CREATE, ALTER and DROP TABLESPACE. Owners and privileges are in sql/analyze/access.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/access/access_analyzer.h"
#include "sql/analyze/ddl/ddl_analyzer.h"

namespace quorate::sql {
namespace {

Result<ChangeTablespace> new_tablespace(const PgQuery__CreateTableSpaceStmt& s,
                                        const AnalyzeContext& context) {
  if (!text_of(s.location).empty())
    return unimplemented("a tablespace with a directory")
        .with_hint("Write LOCATION ''. A tablespace tells on which nodes rows are stored.");
  ChangeTablespace out{ChangeTablespace::Kind::kCreate, s.tablespacename};
  out.owner = context.role;
  if (s.owner != nullptr) {
    ASSIGN_OR_RETURN(out.owner, resolve_role(context, *s.owner));
  }
  ASSIGN_OR_RETURN(out.options,
                   read_parameters(std::span(s.options, s.n_options), ParametersOf::kTablespace));
  return out;
}

}  // namespace

Result<std::optional<Ddl>> analyze_tablespace_ddl(const Node& n, const AnalyzeContext& context) {
  using Kind = ChangeTablespace::Kind;
  constexpr auto kObject = PG_QUERY__OBJECT_TYPE__OBJECT_TABLESPACE;
  ChangeTablespace out;
  if (n.node_case == PG_QUERY__NODE__NODE_CREATE_TABLE_SPACE_STMT) {
    ASSIGN_OR_RETURN(out, new_tablespace(*n.create_table_space_stmt, context));
  } else if (n.node_case == PG_QUERY__NODE__NODE_DROP_TABLE_SPACE_STMT) {
    out = {Kind::kDrop, n.drop_table_space_stmt->tablespacename};
    out.if_exists = n.drop_table_space_stmt->missing_ok != 0;
  } else if (n.node_case == PG_QUERY__NODE__NODE_ALTER_TABLE_SPACE_OPTIONS_STMT) {
    const PgQuery__AlterTableSpaceOptionsStmt& s = *n.alter_table_space_options_stmt;
    const std::span options(s.options, s.n_options);
    out = {Kind::kOptions, s.tablespacename};
    ASSIGN_OR_RETURN(out.options, s.is_reset ? read_parameter_names(options)
                                             : read_parameters(options, ParametersOf::kTablespace));
  } else if (n.node_case == PG_QUERY__NODE__NODE_RENAME_STMT &&
             n.rename_stmt->rename_type == kObject) {
    out = {Kind::kRename, n.rename_stmt->subname, n.rename_stmt->newname};
  } else if (n.node_case == PG_QUERY__NODE__NODE_COMMENT_STMT &&
             n.comment_stmt->objtype == kObject) {
    out = {Kind::kComment, string_of(n.comment_stmt->object), text_of(n.comment_stmt->comment)};
  } else if (n.node_case == PG_QUERY__NODE__NODE_ALTER_TABLE_MOVE_ALL_STMT) {
    return unimplemented("ALTER ... ALL IN TABLESPACE");
  } else {
    return std::optional<Ddl>();
  }
  return std::optional<Ddl>(std::move(out));
}

}  // namespace quorate::sql
