// A statement that is ready to run, as the plan cache and prepared statements keep it.
#pragma once

#include <memory>
#include <vector>

#include "sql/analyze/statement.h"
#include "sql/plan/plan.h"

namespace quorate::sql {

// Immutable but for its mutable members; shared by sessions and running portals.
struct CachedStatement {
  ParsedStatement parsed;  // of the text with $n for lifted literals
  std::string_view tag;    // static
  PlanRef plan;            // null: not a query
  // BEGIN, COMMIT and their like, which need no catalog; null: analyzed at each execution.
  std::shared_ptr<const Statement> utility;
  std::vector<Type> params;
  bool cacheable = true;
  bool reusable = true;  // as long as the catalog snapshot stays, be it a transaction's own
  // It calls quorate.verify(), uses no table and changes nothing.
  bool only_verifies = false;
  // It reads tables, none of them temporary, and locks and changes nothing.
  bool only_reads_tables = false;
  uint64_t catalog_version = 0;
  size_t plan_bytes = 0;  // as the session's account has measured them
  // Literals (positions in NormalizedText::literals) that are lifted, one a parameter; and those
  // that belong to the key. Where `plan` and `parsed` are empty this is a signpost.
  std::vector<uint32_t> lifted, baked;
  bool is_signpost = false;
  mutable Bytes description[2];  // ResultShape::description
  // For StatementStats, which checks the slot before it uses it.
  mutable uint64_t query_id = 0;
  mutable size_t stats_slot = 0;
  bool gives_rows() const {
    return plan != nullptr &&
           (!plan->columns.empty() || (plan->command == Command::kSelect && !parsed.is_call()));
  }
};
using StatementRef = std::shared_ptr<const CachedStatement>;

}  // namespace quorate::sql
