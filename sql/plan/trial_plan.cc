#include "sql/plan/trial_plan.h"

#include "sql/plan/cost.h"
#include "sql/plan/planner_impl.h"
#include "sql/plan/rules/rewrites.h"

namespace quorate::sql {
namespace {

// A query inside one that is planned twice is planned four times, and so on.
constexpr uint32_t kTrialPlansMax = 100;

bool is_key_or_bound(const Expr& e) {
  return is_equality(e) || (e.kind == ExprKind::kCall && e.op != nullptr &&
                            e.op->comparison >= ComparisonKind::kLess &&
                            e.op->comparison <= ComparisonKind::kGreaterEqual);
}

// Gives the rows that the plan's scans read.
double forget_costs(PlanNode* node) {
  node->startup_cost = node->cost = 0;
  double rows = ScanNode::includes(node->kind) ? node->rows : 0;
  for (const PlanPtr& child : node->children) rows += forget_costs(child.get());
  // Several references lead to the plan of one WITH query.
  if (auto* scan = node->get_if<CteScanNode>(); scan != nullptr && scan->cte_plan->cost != 0)
    rows += forget_costs(scan->cte_plan.get());
  for (const SubPlan* sub : node->subplans) rows += forget_costs(sub->plan.get());
  return rows;
}

}  // namespace

PlanEstimate estimate_of(PlanNode* plan) {
  cost::add_up(plan);
  PlanEstimate out{plan->rows, plan->cost};
  out.rows_read = forget_costs(plan);
  return out;
}

std::optional<PlanEstimate> estimate_plan(const Query& query, const PlanContext& context) {
  PlanState state{context};
  const Result<PlanPtr> plan = QueryPlanner(state, query, nullptr, {}).plan_select();
  return plan.ok() ? std::optional(estimate_of(plan->get())) : std::nullopt;
}

bool QueryPlanner::may_try_a_plan() const { return ++state_.trial_plans <= kTrialPlansMax; }

const QueryPlanner::KeyedQuery* QueryPlanner::keyed_query(
    const Item& item, const std::vector<uint32_t>& have,
    const std::vector<const Expr*>& conditions) const {
  if (!item.subquery || !enabled("push_join_keys")) return nullptr;
  const uint32_t relation = *item.subquery;
  std::vector<const Expr*> keys;
  Layout row;  // stands for the one that the join will have
  for (const Expr* e : conditions) {
    for (size_t side = 0; side < 2 && is_key_or_bound(*e) && !has_subquery(*e); ++side) {
      const Expr& value = *e->args[1 - side];
      if (relations_of(*e->args[side]) != item.relations || relations_of(value).empty() ||
          !depends_only_on(value, have) || calls_volatile(*e))
        continue;
      keys.push_back(e);
      for_each_column(value, 0, [&](uint32_t r, uint32_t column) { row.add_column(r, column, 0); });
    }
  }
  if (keys.empty()) return nullptr;
  const auto [known, fresh] = keyed_queries_.try_emplace({relation, keys});
  KeyedQuery& out = known->second;
  if (!fresh || !may_try_a_plan()) return out.query != nullptr ? &out : nullptr;

  std::unique_ptr<Query> query =
      with_conditions(*query_.relations[relation].subquery, relation, keys, state_.context);
  if (query == nullptr) return nullptr;
  PlanState trial{state_.context};
  trial.trial_plans = state_.trial_plans;
  const RowScope around{&query_, &row, outer_};
  std::vector<const Query*> parents = parents_;
  parents.insert(parents.begin(), &query_);
  const Result<PlanPtr> plan = QueryPlanner(trial, *query, &around, parents).plan_select();
  state_.trial_plans = trial.trial_plans;
  if (!plan.ok()) return nullptr;
  out.once = estimate_of(plan->get());
  // Unless an index serves the key, one outer row more than expected would cost a whole scan.
  if (4 * out.once.rows_read >= item.whole.rows_read) return nullptr;
  out.query = state_.keyed_queries.emplace_back(std::move(query)).get();
  return &out;
}

// Estimates a nullable side that is a join, both for reading it whole and for searching it by the
// join's conditions.
Status QueryPlanner::estimate_nested_join(Item* item) {
  const std::function<bool(const FromNode&)> is_plain = [&](const FromNode& n) {
    if (n.relation) return query_.relations[*n.relation].lockable();
    return n.join != JoinKind::kFull && is_plain(*n.left) && is_plain(*n.right);
  };
  item->rows = item->whole.cost = cost::kSmallTableRows;
  size_t tables = 0;
  for (const uint32_t r : item->relations) {
    const Relation& relation = query_.relations[r];
    tables += relation.kind == Relation::Kind::kTable;
    if (relation.subquery && has_effects(*relation.subquery)) return Status();
  }
  if (tables == 0 || !is_plain(*item->nullable) || !may_try_a_plan()) return Status();
  // Ordering tables makes no nodes, but a sub-query is planned to learn its size.
  if (tables == item->relations.size()) return compare_nested_join(item);
  PlanState trial{state_.context};
  trial.trial_plans = state_.trial_plans;
  QueryPlanner planner(trial, query_, outer_, parents_);
  planner.given_ = given_;
  const Status compared = planner.compare_nested_join(item);
  state_.trial_plans = trial.trial_plans;
  return compared;
}

Status QueryPlanner::compare_nested_join(Item* item) {
  FromParts parts;
  RETURN_IF_ERROR(flatten(*item->nullable, &parts));
  parts.conjuncts.insert(parts.conjuncts.end(), item->on.begin(), item->on.end());
  ASSIGN_OR_RETURN(const JoinOrder whole, cheapest_order(parts));
  item->rows = whole.rows;
  item->whole.cost = whole.cost;
  const std::vector<uint32_t> given = std::exchange(given_, merged(given_, item->after));
  const Result<JoinOrder> searched = cheapest_order(parts);
  given_ = given;
  RETURN_IF_ERROR(searched.status());
  if (4 * searched->cost < whole.cost && state_.context.index_joins &&
      enabled("search_nested_joins"))
    item->searched = PlanEstimate{searched->rows, searched->cost};
  return Status();
}

}  // namespace quorate::sql
