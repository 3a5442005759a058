// ALTER TABLE and ALTER INDEX ... SPLIT AT.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/catalog/gin.h"

namespace quorate::sql {

Result<SplitAt> DdlAnalyzer::split_at(const PgQuery__InsertStmt& s) {
  SplitAt out;
  if (parsed_.split_at() == SplitKind::kTable) {
    ASSIGN_OR_RETURN(out.table, a_.table_of(*s.relation));
  } else {
    ASSIGN_OR_RETURN(out.table, a_.table_of_index(*s.relation, &out.index));
  }
  if (out.table->view)
    return a_.fail(sqlstate::kWrongObjectType, "\"" + out.table->name + "\" is not a table");
  if (out.table->partition_key)
    return a_.unsupported("SPLIT AT of a partitioned table").with_hint("Split its partitions.");
  const IndexDescriptor& index = out.table->indexes[out.index];
  if (is_gin(index)) return a_.unsupported("SPLIT AT of a GIN index");
  Query q;
  ScopeGuard scope(a_, &q);
  const PgQuery__SelectStmt& v = *s.select_stmt->select_stmt;
  for (size_t i = 0; i < v.n_values_lists; ++i) {
    const PgQuery__List& row = *v.values_lists[i]->list;
    if (row.n_items > index.columns.size())
      return a_.fail(sqlstate::kSyntaxError,
                     out.index == 0 ? "SPLIT AT has more values than the primary key has columns"
                                    : "SPLIT AT has more values than the index has columns");
    auto& values = out.rows.emplace_back();
    for (size_t k = 0; k < row.n_items; ++k) {
      const ColumnDescriptor* c = out.table->column(index.columns[k].column);
      Type type = c != nullptr ? c->type : Type{oid::kInt8, -1};
      if (index.columns[k].column == 0) type = index.columns[k].type;
      ASSIGN_OR_RETURN(ExprPtr e, a_.expr_in(row.items[k], Place::kValues));
      ASSIGN_OR_RETURN(e, a_.assign(std::move(e), type, c != nullptr ? c->name : "rowid"));
      if (!is_constant(*e) || e->value.is_null())
        return a_.fail(sqlstate::kSyntaxError, "SPLIT AT takes constants that are not null",
                       e->location);
      values.push_back(e->value);
    }
  }
  return out;
}

}  // namespace quorate::sql
