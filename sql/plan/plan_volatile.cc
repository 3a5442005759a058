// Volatile inputs of an aggregation that are read more than once for a row: by each grouping set, or
// as a key, an argument and in its ORDER BY. They are computed before, so that all see the same value.
#include "sql/plan/plan_depth.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

// CASE WHEN filter THEN value END, over the two expressions themselves. Layouts know sub-queries by
// their addresses, so copies would not do.
class FilteredValue {
 public:
  FilteredValue(const Expr& filter, const Expr& value)
      : root_(make_expr(ExprKind::kCase, value.type.oid, ExprPtr(), ExprPtr(),
                        make_const(value.type, Datum::null()))) {
    root_->args[0].reset(const_cast<Expr*>(&filter));
    root_->args[1].reset(const_cast<Expr*>(&value));
  }
  ~FilteredValue() {
    std::ignore = root_->args[0].release();
    std::ignore = root_->args[1].release();
  }
  FilteredValue(const FilteredValue&) = delete;

  const Expr& get() const { return *root_; }

 private:
  ExprPtr root_;
};

}  // namespace

bool QueryPlanner::must_compute_once(const Expr& e) const {
  return calls_volatile(e) || (!query_.omitted_keys.empty() && runs_subquery(e));
}

Status QueryPlanner::compute_volatile_inputs(const std::vector<const Expr*>& calls,
                                             Planned* input) {
  const bool has_sets = !query_.omitted_keys.empty();
  std::vector<const Expr*> keys;
  for (const ExprPtr& key : query_.group_by)
    if (must_compute_once(*key)) keys.push_back(key.get());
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

// Appends its value to the row, if must_compute_once(). Null where the row does not pass `filter`.
Status QueryPlanner::compute_once(const Expr& e, const Expr* filter, Planned* input) {
  if (!must_compute_once(e)) return Status();
  const Layout before = input->layout;
  std::optional<FilteredValue> filtered;
  if (filter != nullptr) filtered.emplace(*filter, e);
  ASSIGN_OR_RETURN(std::vector<uint32_t> slots,
                   append_keys({filtered ? &filtered->get() : &e}, input));
  input->layout = before;  // which must not point to `filtered`
  input->layout.add_computed(&e, slots[0]);
  return check_plan_depth(*input->node);
}

}  // namespace quorate::sql
