// Volatile inputs of an aggregation that are read more than once for a row: by each grouping set, or
// as a key, an argument and in its ORDER BY. They are computed before, so that all see the same value.
#include "sql/plan/plan_depth.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {

Status QueryPlanner::compute_volatile_inputs(const std::vector<const Expr*>& calls,
                                             Planned* input) {
  const bool has_sets = !query_.omitted_keys.empty();
  std::vector<const Expr*> keys;
  for (const ExprPtr& key : query_.group_by)
    if (calls_volatile(*key)) keys.push_back(key.get());
  if (!keys.empty()) RETURN_IF_ERROR(append_keys(keys, input).status());
  for (const Expr* call : calls) {
    const Expr* filter = call->aggregate->filter.get();
    const std::vector<AggregateCall::Order>& order_by = call->aggregate->order_by;
    if (call->aggregate->info == grouping_function() || (!has_sets && order_by.empty())) continue;
    if (filter != nullptr) RETURN_IF_ERROR(compute_once(*filter, nullptr, input));
    for (const AggregateCall::Order& order : order_by)
      RETURN_IF_ERROR(compute_once(*order.expr, filter, input));
    for (const ExprPtr& arg : call->args)
      if (has_sets) RETURN_IF_ERROR(compute_once(*arg, filter, input));
  }
  return Status();
}

// Appends its value to the row, if it is volatile. Null where the row does not pass `filter`.
Status QueryPlanner::compute_once(const Expr& e, const Expr* filter, Planned* input) {
  if (!calls_volatile(e)) return Status();
  const Layout before = input->layout;
  BorrowingExpr filtered(ExprKind::kCase, e.type.oid);
  if (filter != nullptr) {
    filtered.borrow(*filter);
    filtered.borrow(e);
    filtered.add(make_const(e.type, Datum::null()));
  }
  ASSIGN_OR_RETURN(std::vector<uint32_t> slots,
                   append_keys({filter != nullptr ? &filtered.get() : &e}, input));
  input->layout = before;  // which must not point to `filtered`
  input->layout.add_computed(&e, slots[0]);
  return check_plan_depth(*input->node);
}

}  // namespace quorate::sql
