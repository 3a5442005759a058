// Sub-queries in expressions. Each is planned when the expression that holds it is compiled, so it
// may stand wherever an expression does. An uncorrelated one has a single plan, and so a single
// value, however often it is compiled: as a key, as a filter, or for each partition.
#include "sql/analyze/collations.h"
#include "sql/analyze/query_walk.h"
#include "sql/plan/planner_impl.h"
#include "sql/plan/rules/query_edit.h"

namespace quorate::sql {
namespace {

SubqueryKind kind_of(ExprKind k) {
  switch (k) {
    case ExprKind::kExists:
      return SubqueryKind::kExists;
    case ExprKind::kInSubquery:
      return SubqueryKind::kIn;
    case ExprKind::kArraySubquery:
      return SubqueryKind::kArray;
    default:
      return SubqueryKind::kScalar;
  }
}

bool refers_to_outer_rows(Query& q) {
  bool found = false;
  visit_places(q, [&found](ExprPtr& e, uint32_t depth) {
    found |= e->levels_up > depth;
    return !found;
  });
  return found;
}

// Where the values stand that the sub-query reads from outside, in the order of its text.
std::optional<std::vector<Slot>> outer_inputs(Query& q, const ExprScope& scope) {
  std::optional<std::vector<Slot>> inputs(std::in_place);
  visit_places(q, [&](ExprPtr& e, uint32_t depth) {
    if (!inputs || e->levels_up <= depth) return inputs.has_value();
    const ExprPtr column = make_column(e->relation, e->index, e->type, e->levels_up - depth - 1);
    const std::optional<Slot> slot = scope.find(e->kind == ExprKind::kColumn ? *column : *e);
    if (slot)
      inputs->push_back(*slot);
    else
      inputs.reset();
    return false;
  });
  return inputs;
}

}  // namespace

// The copies that the analyzer has made of a sub-query have a number in common. Any other is known
// by its address and its location, since the address alone may have been that of a temporary copy.
PlanState::Subquery& QueryPlanner::known_subquery(const Expr& e) const {
  const auto [known, is_new] = state_.subqueries.try_emplace(
      e.index != 0 ? std::tuple(&query_, INT64_MIN + e.index, e.kind)
                   : std::tuple<const Query*, int64_t, ExprKind>(&*e.subquery, e.location, e.kind));
  if (is_new) known->second.correlated = refers_to_outer_rows(*e.subquery);
  return known->second;
}

Result<uint32_t> QueryPlanner::plan_subquery(const Expr& e, const ExprScope& scope) const {
  PlanState::Subquery& known = known_subquery(e);
  if (known.first_plan && !known.correlated) return *known.first_plan;
  auto sub = std::make_unique<SubPlan>();
  sub->kind = kind_of(e.kind);
  sub->type = e.type;
  sub->negated = e.negated;
  sub->correlated = known.correlated;
  for (const ExprPtr& arg : e.args) {
    sub->compare.push_back(compare_fn(arg->type.oid));
    if (sub->compare.back() == nullptr) return unimplemented("IN over a type without an order");
  }
  const Layout no_columns;
  const RowScope row{&query_, scope.layout != nullptr ? scope.layout : &no_columns, scope.outer};
  std::vector<const Query*> parents = parents_;
  parents.insert(parents.begin(), &query_);
  QueryPlanner planner(state_, *e.subquery, &row, std::move(parents));
  ASSIGN_OR_RETURN(sub->plan, planner.plan_select());
  for (size_t i = 0; i < e.args.size(); ++i)
    sub->key_types.push_back(key_type_of(sub->plan->types[i], compared_collation(e, i)));
  const auto number = static_cast<uint32_t>(state_.subplans.size());
  if (!known.first_plan) known.first_plan = number;
  if (known.correlated) {
    if (std::optional<std::vector<Slot>> inputs = outer_inputs(*e.subquery, scope)) {
      if (e.index != 0) sub->original = known.first_plan;
      sub->is_stable = !writes_or_locks(*e.subquery);
      sub->inputs = std::move(*inputs);
    }
  }
  if (!sub->is_init_plan()) unshown_.push_back(sub.get());
  state_.subplans.push_back(std::move(sub));
  return number;
}

bool QueryPlanner::runs_subquery(const Expr& e) const {
  if (e.subquery) return e.kind == ExprKind::kInSubquery || known_subquery(e).correlated;
  return std::any_of(e.args.begin(), e.args.end(),
                     [this](const ExprPtr& arg) { return arg && runs_subquery(*arg); });
}

void QueryPlanner::show_subplans_under(PlanNode* node) {
  node->subplans.insert(node->subplans.end(), unshown_.begin(), unshown_.end());
  unshown_.clear();
}

Result<PlanPtr> QueryPlanner::plan_value(const Expr& e, const Layout& layout) {
  const RowScope row{&query_, &layout, outer_};
  auto plan = node_above<ProjectNode>(make_node<ResultNode>());
  ASSIGN_OR_RETURN(plan->exprs.emplace_back(), scope(nullptr, &row).compile(e));
  plan->types = {e.type};
  plan->width = 1;
  show_subplans_under(plan.get());
  return plan;
}

}  // namespace quorate::sql
