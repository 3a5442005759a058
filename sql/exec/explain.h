// Plans as EXPLAIN prints them: PostgreSQL's text form, one line an element, or its JSON as one.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sql/exec/execution.h"

namespace quorate::sql {

struct ExplainOptions {
  bool analyze = false, costs = true, timing = true, summary = false, json = false;
  bool traffic = false;  // each step's round trips, bytes and nodes, as a trace has counted them
  runtime::Duration planning_time{0};
  // ANALYZE only.
  txn::TxnStats stats;
  runtime::Duration execution_time{0};
  std::optional<runtime::Duration> commit_time;  // of a statement that is a transaction by itself
};

// `counters` is what the execution counted; null without ANALYZE.
std::vector<std::string> explain_plan(const Plan& plan, const ExplainOptions& options,
                                      const std::map<const PlanNode*, NodeCounters>* counters);

}  // namespace quorate::sql
