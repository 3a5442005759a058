// Rewrites a bound query before it is planned, by the rules that sql/plan/rules.cc lists.
//
// The rewritten query gives the same rows as the written one, nulls included, and raises no error
// that the written one could not. What is not surely so stays as it was written.
#pragma once

#include "sql/analyze/query.h"

namespace quorate::sql {

struct PlanContext;

// Gives a rewritten copy. Null: the query is planned as it is.
std::unique_ptr<Query> rewrite(const Query& query, const PlanContext& context);

// Runs the rules on one query whose inner queries have been rewritten. A rule that changes an
// inner query calls this for it.
void apply_rules(Query& q, const PlanContext& context);

// late_targets.cc
bool has_late_targets(const Query& q);
void postpone_late_targets(Query& q);

}  // namespace quorate::sql
