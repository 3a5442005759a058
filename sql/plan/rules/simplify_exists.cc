// EXISTS asks whether there is a row, not what is in it. So its sub-query needs no select list,
// DISTINCT, GROUP BY, ORDER BY or positive LIMIT, and without them it can become a join.
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

void ask_for_any_row(Query& q) {
  const bool any_limit = q.limit && !(q.limit->kind == ExprKind::kConst &&
                                      q.limit->value.holds_int() && q.limit->value.as_int() > 0);
  // Such a query has a group exactly if it has a row.
  const bool plain_groups = !q.group_by.empty() && q.omitted_keys.empty() && !q.having;
  if ((q.command != Command::kSelect && q.command != Command::kValues) ||
      q.set_operation != SetOperation::kNone || (q.has_aggregates && !plain_groups) ||
      q.has_windows || q.has_set_returning || q.offset || any_limit || !q.locks.empty())
    return;
  MARK("sql: rule simplify_exists");
  q.limit.reset();
  q.has_aggregates = false;
  q.group_by.clear();
  q.distinct = false;
  q.distinct_on.clear();
  q.order_by.clear();
  q.targets.clear();
  Target one;
  one.expr = make_const({oid::kInt4, -1}, Datum::of_int(1));
  q.targets.push_back(std::move(one));
}

}  // namespace

void simplify_exists(Query& q, const PlanContext&) {
  visit_places(q, [](ExprPtr& e, uint32_t depth) {
    if (depth == 0 && e->kind == ExprKind::kExists) ask_for_any_row(*e->subquery);
    return depth == 0;
  });
}

}  // namespace quorate::sql
