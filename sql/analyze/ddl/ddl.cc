// DDL: finds the analysis for a statement, and reads object names.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/access/row_security.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/routine/statement.h"

namespace quorate::sql {

Result<std::optional<Ddl>> DdlAnalyzer::run() {
  if (auto of_type = type_statement(); !of_type.ok() || *of_type) return of_type;
  const Node& n = *parsed_.node();
  if (auto statistics = statistics_statement(n); !statistics.ok() || *statistics) return statistics;
  if (auto published = publication_statement(n); !published.ok() || *published) return published;
  if (std::optional<Ddl> ddl = extension(n)) return ddl;
  switch (n.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_STMT:
      return wrap(create_table(*n.create_stmt));
    case PG_QUERY__NODE__NODE_VIEW_STMT:
      return wrap(create_view(*n.view_stmt));
    case PG_QUERY__NODE__NODE_CREATE_TABLE_AS_STMT:
      return wrap(create_materialized_view(*n.create_table_as_stmt));
    case PG_QUERY__NODE__NODE_REFRESH_MAT_VIEW_STMT: {
      const PgQuery__RefreshMatViewStmt& s = *n.refresh_mat_view_stmt;
      if (const auto found = a_.table_of(*s.relation); !found.ok())
        return Status(found.status()).with_position(0);
      return std::optional<Ddl>(
          RefreshView{name_of(*s.relation), s.concurrent != 0, s.skip_data == 0});
    }
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
      return wrap(comment(*n.comment_stmt));
    case PG_QUERY__NODE__NODE_INDEX_STMT:
      return wrap(create_index(*n.index_stmt));
    case PG_QUERY__NODE__NODE_DROP_STMT:
      return wrap(drop(*n.drop_stmt));
    case PG_QUERY__NODE__NODE_TRUNCATE_STMT:
      return wrap(truncate(*n.truncate_stmt));
    case PG_QUERY__NODE__NODE_ALTER_TABLE_STMT:
      if (const Node* first = n.alter_table_stmt->cmds[0]->alter_table_cmd->def;
          first != nullptr && first->node_case == PG_QUERY__NODE__NODE_PARTITION_CMD)
        return wrap(partition_command(*n.alter_table_stmt));
      return wrap(alter_relation(*n.alter_table_stmt));
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
      return wrap(set_schema(*n.alter_object_schema_stmt));
    case PG_QUERY__NODE__NODE_CLUSTER_STMT:
      return wrap(cluster(*n.cluster_stmt));
    case PG_QUERY__NODE__NODE_RENAME_STMT:
      return wrap(rename(*n.rename_stmt));
    case PG_QUERY__NODE__NODE_CREATE_SEQ_STMT:
      return wrap(create_sequence(*n.create_seq_stmt));
    case PG_QUERY__NODE__NODE_ALTER_SEQ_STMT:
      return wrap(alter_sequence(*n.alter_seq_stmt));
    case PG_QUERY__NODE__NODE_CREATE_SCHEMA_STMT:
      return wrap(create_schema(*n.create_schema_stmt));
    case PG_QUERY__NODE__NODE_CREATEDB_STMT:
      return wrap(create_database(*n.createdb_stmt));
    case PG_QUERY__NODE__NODE_DROPDB_STMT:
      // The grammar knows no other option than FORCE.
      return std::optional<Ddl>(DropDatabase{text_of(n.dropdb_stmt->dbname),
                                             n.dropdb_stmt->missing_ok != 0,
                                             n.dropdb_stmt->n_options > 0});
    default:
      return std::optional<Ddl>();
  }
}

ObjectName DdlAnalyzer::name_of(const PgQuery__RangeVar& v) const {
  return {text_of(v.catalogname), text_of(v.schemaname), text_of(v.relname), position(v.location)};
}

ObjectName DdlAnalyzer::name_of_list(Node* const* items, size_t n) {
  ObjectName out;
  if (n > 0) out.name = string_of(items[n - 1]);
  if (n > 1) out.schema = string_of(items[n - 2]);
  if (n > 2) out.database = string_of(items[n - 3]);
  return out;
}

std::vector<std::string> DdlAnalyzer::strings(Node* const* items, size_t n) {
  std::vector<std::string> out;
  for (size_t i = 0; i < n; ++i) out.push_back(string_of(items[i]));
  return out;
}

Result<std::optional<Ddl>> analyze_ddl(const ParsedStatement& parsed, Analyzer& analyzer) {
  if (auto space = analyze_tablespace_ddl(*parsed.node(), analyzer.context());
      !space.ok() || *space)
    return space;
  if (auto policy = analyze_policy_ddl(parsed, analyzer); !policy.ok() || *policy) return policy;
  if (auto routine = analyze_routine_ddl(parsed, analyzer); !routine.ok() || *routine)
    return routine;
  return DdlAnalyzer(parsed, analyzer).run();
}

}  // namespace quorate::sql
