#include "sql/plan/plan_depth.h"

#include "base/stack.h"
#include "sql/plan/nodes/with.h"

namespace quorate::sql {
namespace {

uint32_t depth_of_plan(PlanNode& node) {
  if (node.depth != 0) return node.depth;
  const auto* scan = node.get_if<CteScanNode>();
  uint32_t below = scan != nullptr ? depth_of_plan(*scan->cte_plan) : 0;
  for (const PlanPtr& child : node.children) below = std::max(below, depth_of_plan(*child));
  for (const SubPlan* sub : node.subplans) below = std::max(below, depth_of_plan(*sub->plan));
  return node.depth = below + 1;
}

}  // namespace

Status check_plan_depth(PlanNode& node) {
  return depth_of_plan(node) <= kTreeDepthMax ? Status() : too_deep();
}

}  // namespace quorate::sql
