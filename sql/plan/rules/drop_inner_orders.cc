// The ORDER BY of a view or sub-query has no effect if the query around it sorts by all those keys
// itself. Without it the sub-query can be pulled up:
//
//   SELECT * FROM (SELECT * FROM t ORDER BY at) v JOIN u ON ... ORDER BY v.at LIMIT 10
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {

void drop_inner_orders(Query& q, const PlanContext&) {
  if (q.order_by.empty() || q.has_aggregates || q.has_windows || !q.distinct_on.empty()) return;
  for (uint32_t r = 0; r < q.relations.size(); ++r) {
    Query* inner = q.relations[r].subquery.get();
    if (inner == nullptr || inner->order_by.empty() || !inner->distinct_on.empty()) continue;
    const auto is_sorted_again = [&](const SortItem& own) {
      return std::ranges::any_of(q.order_by, [&](const SortItem& outer) {
        const Expr& key = *q.targets[outer.target].expr;
        return key.kind == ExprKind::kColumn && key.levels_up == 0 && key.relation == r &&
               key.index == own.target;
      });
    };
    if (!std::ranges::all_of(inner->order_by, is_sorted_again) || !chooses_rows(*inner) ||
        is_volatile(q))
      continue;
    MARK("sql: rule drop_inner_orders");
    inner->order_by.clear();
  }
}

}  // namespace quorate::sql
