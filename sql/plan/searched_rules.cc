#include "sql/plan/searched_rules.h"

#include "sql/analyze/text_rules.h"

namespace quorate::sql {

Status check_searched_rules(const CatalogPtr& catalog, const TablePtr& table, uint32_t relation,
                            const std::vector<const Expr*>& conjuncts,
                            const std::vector<ColumnCondition>& conditions,
                            const AccessPath& path) {
  if (!has_other_text_rules(*catalog, *table)) return {};
  std::set<uint32_t> tested;
  for (const Expr* conjunct : conjuncts) {
    walk(*conjunct, [&](const Expr& e) {
      if (e.kind == ExprKind::kColumn && e.levels_up == 0 && e.relation == relation &&
          e.index < table->columns.size())
        tested.insert(e.index);
    });
  }
  for (const uint32_t column : tested) RETURN_IF_ERROR(check_column_rules(catalog, table, column));

  // An index counts even if a scan is cheaper today, so that the error does not depend on statistics.
  const auto is_searched = [&](size_t index) {
    const ColumnDescriptor* first = table->column(table->indexes[index].columns[0].column);
    return std::ranges::any_of(conditions, [&](const ColumnCondition& c) {
      return (c.column >= expression_column(index, 0) &&
              c.column < expression_column(index + 1, 0)) ||
             (c.column < table->columns.size() && &table->columns[c.column] == first);
    });
  };
  for (size_t i = 0; i < table->indexes.size(); ++i) {
    const bool chosen = i == path.index && (i != 0 || !path.equal.empty() || path.ordered);
    if (chosen || is_searched(i)) RETURN_IF_ERROR(check_index_rules(catalog, table, i));
  }
  return {};
}

}  // namespace quorate::sql
