// Runs the sub-queries and costly functions of a select list only for the rows that LIMIT returns:
//
//   SELECT a, (SELECT ... t.k ...) FROM t ORDER BY b LIMIT 3
//   SELECT a, (SELECT ... s.k ...) FROM (SELECT a, k, b FROM t ORDER BY b LIMIT 3) s ORDER BY b
#include "sql/plan/function_cost.h"
#include "sql/plan/rewrite.h"
#include "sql/plan/rules/inner_rows.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// Whether the target is expensive, is not needed for the order, and can be computed from columns.
bool is_worth_postponing(Query& q, uint32_t target) {
  if (std::ranges::count(q.order_by, target, &SortItem::target) > 0) return false;
  ExprPtr& e = q.targets[target].expr;
  if (cost::of_expression(*e) < cost::kCostlyExpression) return false;
  bool movable = true;
  walk(*e, [&](const Expr& x) {
    // Above an aggregation, an expression may stand for a group key whose columns are gone.
    if (q.has_aggregates) movable &= x.kind != ExprKind::kColumn && (!x.subquery || x.index == 0);
    movable &= x.kind != ExprKind::kAggregate && x.kind != ExprKind::kWindow;
  });
  return movable && !relations_at(e, 0).empty();
}

}  // namespace

void postpone_subqueries(Query& q, const PlanContext& context) {
  if (q.command != Command::kSelect || !q.from || !q.limit || (q.order_by.empty() && !q.offset) ||
      q.set_operation != SetOperation::kNone || q.distinct || !q.distinct_on.empty() ||
      !q.omitted_keys.empty() || q.has_set_returning || !q.locks.empty() ||
      !q.correlated_ctes.empty())
    return;
  std::vector<bool> late;
  for (uint32_t i = 0; i < q.targets.size(); ++i) late.push_back(is_worth_postponing(q, i));
  if (std::ranges::count(late, true) == 0 || is_volatile(q)) return;
  MARK("sql: rule postpone_subqueries");

  InnerRows rows("limited");
  for (uint32_t i = 0; i < q.targets.size(); ++i) {
    if (late[i])
      rows.move_columns(q, q.targets[i].expr);
    else
      rows.move(q.targets[i].expr, 0, q.targets[i].name);
  }
  rows.move_groups(q);
  Query& inner = rows.query();
  inner.limit = std::move(q.limit);
  inner.offset = std::move(q.offset);
  inner.with_ties = std::exchange(q.with_ties, false);
  inner.order_by = q.order_by;
  for (SortItem& item : inner.order_by) item.target = q.targets[item.target].expr->index;
  rows.finish(q);
  apply_rules(inner, context);
}

}  // namespace quorate::sql
