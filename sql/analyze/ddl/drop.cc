// DROP and TRUNCATE.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"

namespace quorate::sql {

Result<DropObjects> DdlAnalyzer::drop(const PgQuery__DropStmt& s) {
  DropObjects out;
  switch (s.remove_type) {
    case PG_QUERY__OBJECT_TYPE__OBJECT_TABLE:
      out.kind = DropKind::kTable;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_INDEX:
      out.kind = DropKind::kIndex;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_SEQUENCE:
      out.kind = DropKind::kSequence;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_SCHEMA:
      out.kind = DropKind::kSchema;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_MATVIEW:
      out.kind = DropKind::kMaterializedView;
      break;
    case PG_QUERY__OBJECT_TYPE__OBJECT_VIEW:
      out.kind = DropKind::kView;
      break;
    default:
      return unimplemented(parsed_.tag());
  }
  out.if_exists = s.missing_ok != 0;
  out.cascade = s.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
  out.concurrently = s.concurrent != 0;
  if (out.concurrently && s.n_objects > 1)
    return a_.fail(sqlstate::kFeatureNotSupported,
                   "DROP INDEX CONCURRENTLY does not support dropping multiple objects");
  if (out.concurrently && out.cascade)
    return a_.fail(sqlstate::kFeatureNotSupported,
                   "DROP INDEX CONCURRENTLY does not support CASCADE");
  for (size_t i = 0; i < s.n_objects; ++i) {
    const Node& n = *s.objects[i];
    if (n.node_case == PG_QUERY__NODE__NODE_LIST)
      out.names.push_back(name_of_list(n.list->items, n.list->n_items));
    else
      out.names.push_back({"", "", string_of(&n), 0});
  }
  return out;
}

Result<Truncate> DdlAnalyzer::truncate(const PgQuery__TruncateStmt& s) {
  Truncate out;
  for (size_t i = 0; i < s.n_relations; ++i) {
    const ObjectName& name = out.names.emplace_back(name_of(*s.relations[i]->range_var));
    out.only.push_back(!s.relations[i]->range_var->inh);
    const TablePtr t = find_table(a_.context(), name.schema, name.name);
    if (t && t->partition_key && !s.relations[i]->range_var->inh)
      return a_.fail(sqlstate::kWrongObjectType, "cannot truncate only a partitioned table")
          .with_hint(
              "Do not specify the ONLY keyword, or use TRUNCATE ONLY on the partitions directly.");
  }
  out.restart_identity = s.restart_seqs != 0;
  out.cascade = s.behavior == PG_QUERY__DROP_BEHAVIOR__DROP_CASCADE;
  return out;
}

}  // namespace quorate::sql
