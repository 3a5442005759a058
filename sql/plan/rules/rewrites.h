// The rewrites that sql/plan/rules.cc lists. Each is in the file of its name, which describes it.
#pragma once

#include "base/mark.h"
#include "sql/analyze/query_walk.h"
#include "sql/plan/planner.h"
#include "sql/plan/rules/query_edit.h"
#include "sql/plan/scope.h"

namespace quorate::sql {

void simplify_exists(Query& q, const PlanContext& context);
void drop_unused_subqueries(Query& q, const PlanContext& context);
void reduce_outer_joins(Query& q, const PlanContext& context);
void pull_up_subqueries(Query& q, const PlanContext& context);
void push_conditions(Query& q, const PlanContext& context);
void semi_joins(Query& q, const PlanContext& context);
void look_up_listed_rows(Query& q, const PlanContext& context);
void subqueries_as_groups(Query& q, const PlanContext& context);

// Pulls up one sub-query of FROM, if that is possible. Row locks need this whatever the switch says.
void pull_up_relation(Query& q, uint32_t relation);

}  // namespace quorate::sql
