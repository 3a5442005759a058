#include "sql/plan/cost.h"

#include <algorithm>

#include "runtime/random.h"
#include "sql/plan/nodes/aggregate.h"
#include "sql/plan/nodes/join.h"
#include "sql/plan/nodes/sort.h"
#include "sql/plan/nodes/with.h"

namespace quorate::sql::cost {

double noise(uint64_t seed, uint64_t subject, uint64_t choice) {
  if (seed == 0) return 1;
  return std::pow(1000, 2 * runtime::Random(seed << 40 ^ subject << 12 ^ choice).uniform() - 1);
}

void add_up(PlanNode* node) {
  PlanNode& n = *node;
  n.rows = std::clamp(n.rows, 1.0, 1e18);
  for (const PlanPtr& child : n.children) {
    add_up(child.get());
    n.cost += child->cost;
  }
  const PlanNode& first = n.children.empty() ? n : *n.children[0];
  n.startup_cost = first.startup_cost;
  for (const SubPlan* sub : n.subplans) {
    add_up(sub->plan.get());
    n.cost += (kLoop + sub->plan->cost) * (sub->correlated ? first.rows : 1);
  }
  if (const auto* scan = n.get_if<CteScanNode>(); scan != nullptr && scan->cte_plan->cost == 0) {
    add_up(scan->cte_plan.get());
    n.cost += scan->cte_plan->cost;
  }
  switch (n.kind) {
    case NodeKind::kTableScan:
    case NodeKind::kPointGet:
      n.startup_cost = kSeek;
      n.cost = kSeek + n.rows * (n.as<ScanNode>().covered ? 1 : 1 + kFetch);
      break;
    case NodeKind::kLookupJoin:
    case NodeKind::kLockRows:
      n.cost += first.rows * kLookup;
      break;
    case NodeKind::kNestedLoop:
      n.cost = first.cost + first.rows * (kLoop + n.children[1]->cost);
      break;
    case NodeKind::kHashJoin: {
      const PlanNode& right = *n.children[1];
      n.startup_cost += right.cost + right.rows * kHashBuild;
      n.cost += right.rows * kHashBuild +
                first.rows *
                    (n.as<HashJoinNode>().left_keys.empty() ? right.rows * kEvaluate : kHashProbe);
      break;
    }
    case NodeKind::kSort:
      n.cost += sort(first.rows);
      if (n.as<SortNode>().presorted.empty()) n.startup_cost = n.cost;
      break;
    case NodeKind::kAggregate:
      n.cost += first.rows * (n.as<AggregateNode>().groups.empty() ? kEvaluate : kHashProbe);
      if (n.as<AggregateNode>().presorted.empty()) n.startup_cost = n.cost;
      break;
    case NodeKind::kLimit:
      n.cost = n.startup_cost + (n.cost - n.startup_cost) * std::min(1.0, n.rows / first.rows);
      break;
    default:
      n.cost += first.rows * kEvaluate;
  }
}

}  // namespace quorate::sql::cost
