// Chooses between a statement's generic plan and a custom plan for the values of one execution
// (sql/plan/custom_plans.h). The literals that were lifted out of a simple query count as values.
//
// With plan_cache_mode = auto, a statement gets custom plans from the moment that one of these is seen:
//
//   - the generic plan is costly, so that planning is a small part of running it;
//   - the plan for the values of the first execution is costly, or has other scans or joins;
//   - an execution has read many rows.
//
// Any other statement keeps its generic plan, and pays nothing. Custom plans are cached by their
// values. The choice depends on counts and never on time, so a simulation can repeat it.
#pragma once

#include "sql/plan/cached_statement.h"

namespace quorate::sql {

class SessionContext;

// Lets a plan that has just been made of `query` have custom plans, if values could improve it.
// `params`: how many the statement has.
void allow_custom_plans(SessionContext& session, const Plan& plan, std::unique_ptr<Query> query,
                        size_t params);

// The plan to run with these values. It has the same result columns and locks the same tables. If
// no custom plan can be made, the generic one runs.
PlanRef plan_for_values(SessionContext& session, PlanRef generic, std::span<const Datum> values);
// The statement itself, or a copy of it with that plan.
StatementRef statement_for_values(SessionContext& session, StatementRef generic,
                                  std::span<const Datum> values);

// Whether both have the same scans, indexes, joins and sorts in the same places.
bool have_same_steps(const Plan& a, const Plan& b);

}  // namespace quorate::sql
