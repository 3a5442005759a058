// Plans that are only made to learn what they would cost.
#pragma once

#include "sql/plan/planner.h"

namespace quorate::sql {

struct PlanEstimate {
  double rows = 1, cost = 0;
  double rows_read = 0;  // by its scans of tables, each counted once
};

// Leaves the costs of the nodes as it found them: not yet added up.
PlanEstimate estimate_of(PlanNode* plan);
// Of a query that refers to no query around it. None: it can't be planned.
std::optional<PlanEstimate> estimate_plan(const Query& query, const PlanContext& context);

}  // namespace quorate::sql
