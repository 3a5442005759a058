// A generic plan serves all values of a statement's parameters. A custom plan is made for the values
// of one execution, as if they were constants (docs/decisions/0082-custom-plans.md).
//
// A generic plan that values could improve keeps its query, so that a custom plan needs no parsing,
// analysis or locks. sql/context/plan_choice.h decides which plan runs.
#pragma once

#include <set>
#include <span>

#include "sql/analyze/query.h"

namespace quorate::sql {

// Belongs to one generic plan, and so to one reactor.
struct CustomPlans {
  // An execution that reads more rows than this costs more than planning does.
  static constexpr uint64_t kRowsWorthPlanning = 1000;

  std::unique_ptr<Query> query;
  std::set<uint32_t> params;  // those that become constants
  std::string cache_prefix;   // the generic plan was made under it: see Preparer::cache_prefix()
  uint64_t number = 0;        // tells its custom plans from others in the plan cache
  bool refused = false;       // plan_cache_mode is force_generic_plan
  bool for_cursor = false;    // as in PlanContext
  bool compared = false;      // a custom plan has been compared with the generic one
  bool wanted = false;        // each execution gets a custom plan from now on
};

// Removes the parameters that must stay parameters: two keys of grouping sets could become one.
void keep_bindable_params(Query& query, std::set<uint32_t>* params);

// A copy of the query in which these parameters are constants.
std::unique_ptr<Query> with_values(const Query& query, const std::set<uint32_t>& params,
                                   std::span<const Datum> values);

}  // namespace quorate::sql
