// The bound on the depth of plans (base/stack.h), which is also that of running operators.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

// 54001 beyond kTreeDepthMax levels. Nodes remember their depth, so a loop that stacks nodes can ask
// at each round.
Status check_plan_depth(PlanNode& node);

}  // namespace quorate::sql
