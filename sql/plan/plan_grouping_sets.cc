// Grouping sets: each input row is repeated with the number of each set, which is one more key.
#include <algorithm>

#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

// Sub-queries don't count: they have run before the row is repeated.
bool calls_volatile(const Expr& e) {
  bool found = false;
  walk(e, [&](const Expr& x) {
    found |= x.function != nullptr && x.function->volatility == Volatility::kVolatile;
  });
  return found;
}

}  // namespace

// All sets must see the same value of a volatile key, argument or FILTER.
Status QueryPlanner::compute_before_sets(const std::vector<const Expr*>& calls, Planned* input) {
  if (query_.omitted_keys.empty()) return Status();
  for (const ExprPtr& key : query_.group_by)
    if (calls_volatile(*key)) RETURN_IF_ERROR(compute_once(*key, input).status());
  for (const Expr* call : calls) {
    if (call->aggregate->info == grouping_function()) continue;
    const Expr* filter = call->aggregate->filter.get();
    if (filter != nullptr && calls_volatile(*filter))
      RETURN_IF_ERROR(compute_once(*filter, input).status());
    for (const ExprPtr& arg : call->args)
      RETURN_IF_ERROR(compute_argument_once(*arg, filter, input));
    for (const AggregateCall::Order& order : call->aggregate->order_by)
      RETURN_IF_ERROR(compute_argument_once(*order.expr, filter, input));
  }
  return Status();
}

// Gives the slot that holds its value from here on.
Result<uint32_t> QueryPlanner::compute_once(const Expr& e, Planned* input) {
  ASSIGN_OR_RETURN(std::vector<uint32_t> slots, append_keys({&e}, input));
  input->layout.add_computed(&e, slots[0]);
  return slots[0];
}

// Only for the rows that pass the filter: it may guard against an error.
Status QueryPlanner::compute_argument_once(const Expr& arg, const Expr* filter, Planned* input) {
  if (!calls_volatile(arg)) return Status();
  if (filter == nullptr) return compute_once(arg, input).status();
  ASSIGN_OR_RETURN(uint32_t passes, compute_once(*filter, input));
  Expr& guarded = *state_.made_exprs.emplace_back(
      make_expr(ExprKind::kCase, arg.type.oid, make_const(filter->type, Datum::null()), clone(arg),
                make_const(arg.type, Datum::null())));
  input->layout.add_computed(guarded.args[0].get(), passes);
  RETURN_IF_ERROR(plan_subqueries({&guarded}, input));
  ASSIGN_OR_RETURN(uint32_t slot, compute_once(guarded, input));
  input->layout.add_computed(&arg, slot);
  return Status();
}

// After the keys are in `aggregate`; `layout` is that of its output.
Status QueryPlanner::add_grouping_sets(Planned* input, PlanNode* aggregate, Layout* layout) {
  if (query_.omitted_keys.empty()) return Status();
  const Type type{oid::kInt4, -1};
  Planned sets;
  sets.node = make_node(NodeKind::kValues);
  sets.node->label = "grouping sets";
  sets.node->width = 1;
  sets.node->types.push_back(type);
  for (uint32_t i = 0; i < query_.omitted_keys.size(); ++i) {
    ASSIGN_OR_RETURN(CompiledExpr number,
                     compile(*make_const(type, Datum::of_int(i)), sets.layout));
    sets.node->value_rows.push_back({number});
  }
  ASSIGN_OR_RETURN(CompiledExpr number, slot_expr(input->node->width, type));
  ASSIGN_OR_RETURN(*input, hash_join(std::move(*input), std::move(sets), JoinKind::kInner, {}));
  aggregate->omitted_keys = query_.omitted_keys;
  aggregate->groups.push_back(std::move(number));
  aggregate->group_types.push_back(type);
  aggregate->types.push_back(type);
  ++aggregate->width;
  // A constant key becomes null too.
  for (const Target& t : query_.targets)
    for (uint32_t key = 0; key < query_.group_by.size(); ++key)
      if (same_expr(*t.expr, *query_.group_by[key])) layout->add_computed(t.expr.get(), key);
  return Status();
}

std::vector<int32_t> QueryPlanner::grouping_values(const Expr& call) const {
  std::vector<int32_t> out;
  for (const std::vector<uint32_t>& omitted : query_.omitted_keys) {
    int32_t bits = 0;
    for (const ExprPtr& arg : call.args) {
      const auto is_arg = [&](uint32_t key) { return same_expr(*query_.group_by[key], *arg); };
      bits = 2 * bits + (std::any_of(omitted.begin(), omitted.end(), is_arg) ? 1 : 0);
    }
    out.push_back(bits);
  }
  if (out.empty()) out.push_back(0);
  return out;
}

}  // namespace quorate::sql
