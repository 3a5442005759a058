// WITH queries that run once, however often they are named.
#include "base/stack.h"
#include "sql/plan/plan_depth.h"
#include "sql/plan/planner_impl.h"

namespace quorate::sql {
namespace {

PlanState::SharedPlan& shared_plan_of(PlanState& state, const SharedCte& cte) {
  const auto number = static_cast<uint32_t>(state.ctes.size());
  return state.ctes.try_emplace(&cte, PlanState::SharedPlan{number, nullptr}).first->second;
}

}  // namespace

Result<PlanPtr> QueryPlanner::plan_cte_scan(const Query& cte) {
  PlanState::SharedPlan& shared = shared_plan_of(state_, *cte.shared);
  // Each reference finds outer rows at levels of its own. The first to be read runs its plan.
  if (shared.plan == nullptr || cte.shared->correlated) {
    std::vector<const Query*> parents = parents_;
    parents.insert(parents.begin(), &query_);
    QueryPlanner planner(state_, cte, outer_, parents);
    ASSIGN_OR_RETURN(shared.plan, planner.plan_select());
  }
  auto node = make_node<CteScanNode>();
  node->label = cte.shared->name;
  node->cte = shared.number;
  node->cte_plan = shared.plan;
  node->types = shared.plan->types;
  node->width = shared.plan->width;
  node->rows = shared.plan->rows;
  return node;
}

Result<PlanPtr> QueryPlanner::plan_select() {
  check_stack();
  for (const Relation& r : query_.relations)
    if (r.table && !r.table->populated)
      return failed_precondition("materialized view \"" + r.table->name +
                                 "\" has not been populated")
          .with_hint("Use the REFRESH MATERIALIZED VIEW command.");
  const bool reads = query_.command == Command::kSelect || query_.command == Command::kValues;
  ASSIGN_OR_RETURN(PlanPtr body, reads ? plan_read() : plan_write());
  show_subplans_under(body.get());
  RETURN_IF_ERROR(check_plan_depth(*body));
  if (query_.correlated_ctes.empty() && query_.writing_ctes.empty()) return body;
  auto node = node_above<WithNode>(std::move(body));
  for (const auto& cte : query_.correlated_ctes)
    node->ctes.push_back(shared_plan_of(state_, *cte).number);
  // As in PostgreSQL, those that nobody reads run from the last to the first.
  for (size_t i = query_.writing_ctes.size(); i-- > 0;) {
    ASSIGN_OR_RETURN(PlanPtr scan, plan_cte_scan(*query_.writing_ctes[i]));
    node->children.push_back(std::move(scan));
    state_.writes_in_with = true;
  }
  return node;
}

}  // namespace quorate::sql
