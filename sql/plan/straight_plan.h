// Statements that run without operators (sql/exec/straight_run.h): INSERT of a few rows of values,
// SELECT, UPDATE and DELETE of a few rows by their primary keys, and SELECT of a short range of an index.
#pragma once

#include "sql/plan/nodes/scan.h"
#include "sql/plan/nodes/write.h"

namespace quorate::sql {

// Points into its Plan.
struct StraightPlan {
  static constexpr size_t kRowsMax = 64;

  const PlanNode* root = nullptr;
  const WriteNode* write = nullptr;      // the root, unless the statement only reads
  const PointGetNode* lookup = nullptr;  // null: it inserts or scans
  const TableScanNode* scan = nullptr;
  // It gives stored columns by plain parameters, and so needs nothing of a transaction but a snapshot.
  bool only_fetches = false;
  std::span<const std::vector<CompiledExpr>> values;  // INSERT
  bool draws = false;                                 // INSERT: a default is volatile
  // INSERT: the foreign keys whose columns are all in the primary key, if that is the only unique one.
  // Their positions in TableWrite::parents.
  std::vector<uint32_t> key_parents;
  // Of the written table, ascending.
  std::vector<uint32_t> decoded, assigned;
  std::vector<uint32_t> not_null;  // of those that get a value
  std::vector<uint32_t> indexes;   // the secondary ones that may change
};

// Null: the plan has something that only operators do.
std::shared_ptr<const StraightPlan> straight_plan(const Plan& plan);

// Whether the plan inserts a few rows of values, perhaps with ON CONFLICT, and reads nothing but their
// unique keys and the rows that have them.
bool inserts_by_keys_alone(const Plan& plan);

}  // namespace quorate::sql
