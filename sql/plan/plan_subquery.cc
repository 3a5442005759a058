#include "sql/plan/plan_depth.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

// Sub-queries of an expression, outermost ones only: what is inside them is theirs. What is
// computed already (an aggregate, a group) needs nothing more.
void collect(const Expr& e, const Layout& have, std::vector<const Expr*>* out) {
  if (have.computed(e) || (e.kind == ExprKind::kAggregate && e.levels_up > 0)) return;
  if (e.subquery != nullptr) {
    out->push_back(&e);
    return;
  }
  for (const ExprPtr& arg : e.args) {
    if (arg) collect(*arg, have, out);
  }
}

// For the sub-queries in a THEN, its WHEN, if evaluating that twice gives the same.
std::map<const Expr*, const Expr*> case_guards(const std::vector<const Expr*>& exprs,
                                               const Layout& have) {
  std::map<const Expr*, const Expr*> guards;
  for (const Expr* root : exprs) {
    walk(*root, [&](const Expr& e) {
      for (size_t i = 0; e.kind == ExprKind::kCase && i + 1 < e.args.size(); i += 2) {
        std::vector<const Expr*> inside;
        collect(*e.args[i + 1], have, &inside);
        if (inside.empty() || !same_expr(*e.args[i], *e.args[i])) continue;
        for (const Expr* sub : inside) guards.emplace(sub, e.args[i].get());
      }
    });
  }
  return guards;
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
  std::vector<const Expr*> found;
  for (const Expr* e : exprs) collect(*e, Layout(), &found);
  for (const Expr* e : found) {
    bool closed = e->kind != ExprKind::kInSubquery && !state_.init_numbers.contains(e);
    for (uint32_t up = 0; up <= parents_.size() && closed; ++up)
      for_each_column(*e, up, [&](uint32_t, uint32_t) { closed = false; });
    if (!closed || shares_init_plan(e, state_)) continue;
    bool correlated = false;
    ASSIGN_OR_RETURN(SubPlan sub, plan_subquery(*e, Planned(), &correlated));
    state_.init_numbers[e] = static_cast<uint32_t>(state_.init_plans.size());
    state_.init_plans.push_back(std::move(sub));
  }
  return Status();
}

Status QueryPlanner::plan_subqueries(const std::vector<const Expr*>& exprs, Planned* input) {
  std::vector<const Expr*> found;
  for (const Expr* e : exprs) collect(*e, input->layout, &found);
  if (found.empty()) return Status();
  // The left sides of IN come first.
  for (const Expr* e : found)
    for (const ExprPtr& arg : e->args) RETURN_IF_ERROR(plan_subqueries({arg.get()}, input));
  auto apply = make_node(NodeKind::kApply);
  const auto guards = case_guards(exprs, input->layout);
  std::vector<const Expr*> appended;
  for (const Expr* e : found) {
    if (state_.init_numbers.contains(e) || input->layout.computed(*e)) continue;
    if (outer_ != nullptr && outer_->layout->computed_itself(*e)) continue;
    const auto equal = [e](const Expr* other) { return same_expr(*other, *e); };
    if (std::ranges::any_of(appended, equal)) continue;
    bool correlated = false;
    ASSIGN_OR_RETURN(SubPlan sub, plan_subquery(*e, *input, &correlated));
    if (!correlated && sub.kind != SubqueryKind::kIn) {
      state_.init_numbers[e] = static_cast<uint32_t>(state_.init_plans.size());
      state_.init_plans.push_back(std::move(sub));
      continue;
    }
    if (const auto guard = guards.find(e); guard != guards.end()) {
      if (auto compiled = compile(*guard->second, input->layout); compiled.ok())
        sub.guard = std::move(*compiled);
    }
    apply->subplans.push_back(std::move(sub));
    appended.push_back(e);
  }
  if (appended.empty()) return Status();
  apply->types = input->node->types;
  apply->rows = input->node->rows;
  uint32_t slot = input->node->width;
  for (const Expr* e : appended) {
    input->layout.add_computed(e, slot++);
    apply->types.push_back(e->type);
  }
  apply->width = slot;
  apply->children.push_back(std::move(input->node));
  input->node = std::move(apply);
  return check_plan_depth(*input->node);
}

}  // namespace quorate::sql
