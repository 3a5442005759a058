#include "sql/plan/plan_depth.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

// Each Apply node makes the plan deeper.
constexpr size_t kApplyStagesMax = 8;

// Sub-queries that run for each row, and go into one Apply node.
struct ApplyStage {
  std::vector<const Expr*> exprs;
  std::vector<SubPlan> plans;
};

Status add_apply(ApplyStage stage, Planned* input) {
  if (stage.exprs.empty()) return Status();
  auto& apply = put_above<ApplyNode>(&input->node);
  apply.subplans = std::move(stage.plans);
  for (const Expr* e : stage.exprs) {
    input->layout.add_computed(e, apply.width++);
    apply.types.push_back(e->type);
  }
  return check_plan_depth(apply);
}

// Lets a sub-query that runs once use the value of an equal one.
bool shares_init_plan(const Expr* e, PlanState& state) {
  if (e->index <= INT32_MAX) return false;  // only those of SET (a, b) = (SELECT ...)
  for (const auto& [known, number] : state.init_numbers) {
    if (!same_expr(*known, *e)) continue;
    state.init_numbers.emplace(e, number);
    return true;
  }
  return false;
}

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

}  // namespace

Result<SubPlan> QueryPlanner::plan_subquery(const Expr& e, const Planned& input, bool* correlated) {
  SubPlan sub;
  sub.kind = kind_of(e.kind);
  sub.type = e.type;
  sub.negated = e.negated;
  RowScope row{&query_, &input.layout, outer_};
  std::vector<const RowScope*> around;
  for (const RowScope* s = outer_; s != nullptr; s = s->outer) around.push_back(s);
  std::vector<bool> before;
  for (const RowScope* s : around) {
    before.push_back(s->used);
    s->used = false;
  }
  std::vector<const Query*> parents = parents_;
  parents.insert(parents.begin(), &query_);
  QueryPlanner planner(state_, *e.subquery, &row, parents);
  ASSIGN_OR_RETURN(sub.plan, planner.plan_select());
  *correlated = row.used;
  for (size_t i = 0; i < around.size(); ++i) {
    *correlated = *correlated || around[i]->used;
    around[i]->used = around[i]->used || before[i];
  }
  sub.correlated = *correlated;
  if (sub.kind != SubqueryKind::kIn) return sub;
  for (const ExprPtr& arg : e.args) {
    ASSIGN_OR_RETURN(CompiledExpr c, compile(*arg, input.layout));
    CompareFn compare = compare_fn(arg->type.oid);
    if (compare == nullptr) return unimplemented("IN over a type without an order");
    sub.left.push_back(std::move(c));
    sub.compare.push_back(compare);
  }
  return sub;
}

bool QueryPlanner::runs_subquery(const Expr& e) const {
  if (e.subquery) return !state_.init_numbers.contains(&e);
  return std::any_of(e.args.begin(), e.args.end(),
                     [this](const ExprPtr& arg) { return arg && runs_subquery(*arg); });
}

Status QueryPlanner::plan_closed_subqueries(const std::vector<const Expr*>& exprs) {
  const Layout none;
  const SubqueryList found(exprs, none);
  for (const SubqueryList::Entry& entry : found.entries()) {
    const Expr* e = entry.expr;
    bool closed = e->kind != ExprKind::kInSubquery && !state_.init_numbers.contains(e);
    for (uint32_t up = 0; up <= parents_.size() && closed; ++up)
      for_each_column(*e, up, [&](uint32_t, uint32_t) { closed = false; });
    if (!closed || shares_init_plan(e, state_)) continue;
    bool correlated = false;
    ASSIGN_OR_RETURN(SubPlan sub, plan_subquery(*e, Planned(), &correlated));
    RETURN_IF_ERROR(add_init_plan(entry, std::move(sub)));
  }
  return Status();
}

bool QueryPlanner::needs_unplanned(const Expr& e, const Layout& layout) const {
  const SubqueryList inside({&e}, layout);
  return std::ranges::any_of(inside.entries(), [this](const SubqueryList::Entry& entry) {
    return !state_.init_numbers.contains(entry.expr);
  });
}

Status QueryPlanner::add_init_plan(const SubqueryList::Entry& entry, SubPlan sub) {
  const Layout no_row;
  ASSIGN_OR_RETURN(sub.guard, compile_guard(entry.guard, scope(&no_row, nullptr)));
  state_.init_numbers[entry.expr] = static_cast<uint32_t>(state_.init_plans.size());
  state_.init_plans.push_back(std::move(sub));
  return Status();
}

Status QueryPlanner::plan_subqueries(const std::vector<const Expr*>& exprs, Planned* input) {
  const SubqueryList found(exprs, input->layout);
  // The left sides of IN come first.
  for (const SubqueryList::Entry& entry : found.entries())
    for (const ExprPtr& arg : entry.expr->args)
      RETURN_IF_ERROR(plan_subqueries({arg.get()}, input));
  ApplyStage stage;
  size_t stages = 1;
  for (const SubqueryList::Entry& entry : found.entries()) {
    const Expr* e = entry.expr;
    if (state_.init_numbers.contains(e) || input->layout.computed(*e)) continue;
    if (outer_ != nullptr && outer_->layout->computed_itself(*e)) continue;
    const auto equal = [e](const Expr* other) { return same_expr(*other, *e); };
    if (std::ranges::any_of(stage.exprs, equal)) continue;
    // A guard sees the values of earlier nodes only.
    const auto unplanned = [&](const Guard* g) {
      return needs_unplanned(*g->operand, input->layout);
    };
    if (!stage.exprs.empty() && stages < kApplyStagesMax &&
        std::ranges::any_of(nearest_conditions(entry.guard), unplanned)) {
      RETURN_IF_ERROR(add_apply(std::exchange(stage, {}), input));
      ++stages;
    }
    bool correlated = false;
    ASSIGN_OR_RETURN(SubPlan sub, plan_subquery(*e, *input, &correlated));
    if (!correlated && sub.kind != SubqueryKind::kIn) {
      RETURN_IF_ERROR(add_init_plan(entry, std::move(sub)));
      continue;
    }
    ASSIGN_OR_RETURN(sub.guard, compile_guard(entry.guard, scope(&input->layout, outer_)));
    stage.plans.push_back(std::move(sub));
    stage.exprs.push_back(e);
  }
  return add_apply(std::move(stage), input);
}

Result<PlanPtr> QueryPlanner::plan_value(const Expr& e, const Layout& layout) {
  const RowScope row{&query_, &layout, outer_};
  QueryPlanner inner(state_, query_, &row, parents_);
  Planned one;
  one.node = make_node<ResultNode>();
  RETURN_IF_ERROR(inner.plan_subqueries({&e}, &one));
  ASSIGN_OR_RETURN(CompiledExpr value, inner.compile(e, one.layout));
  auto plan = node_above<ProjectNode>(std::move(one.node));
  plan->exprs = {value};
  plan->types = {e.type};
  plan->width = 1;
  return plan;
}

}  // namespace quorate::sql
