// The node that locks rows.
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

// One part of a query's condition, to be tested again for a row that changed before it was locked
// (safety: changed-row).
struct Recheck {
  CompiledExpr condition;
  // In its place: whether this gives a row. It sees the locked row one level out.
  PlanPtr query;
  bool negated = false;
  std::vector<uint32_t> uses;  // slots; if none has changed, the query is not run
  bool is_volatile = false;    // it is run in any case
  std::vector<std::pair<uint32_t, uint32_t>> copies;  // slots: from the query's row, to ours
  // Of an outer join: where it fails, the row stays and these slots become null.
  std::optional<std::vector<uint32_t>> nulls;
};

// A table whose rows are locked.
struct LockTarget {
  uint32_t relation = 0;
  TablePtr table;
  std::shared_ptr<const PartitionTree> partitions;
  std::shared_ptr<const RowCodec> codec;
  std::vector<uint32_t> key_slots;  // primary key's columns in the input row
  std::vector<uint32_t> row_slots;  // where `columns` of the row stand in the input row
  std::vector<uint32_t> columns;
  range::LockMode mode = range::LockMode::kExclusive;
  range::WaitPolicy wait = range::WaitPolicy::kBlock;
  bool promised = false;            // see txn::ReadOptions
  bool may_move = false;            // a row may meet the condition under another key too
  range::ColumnSet free_slots = 0;  // see range::GetRequest
};

// How a SKIP LOCKED query chooses among its rows (sql/exec/operators/skip_locked_reads.h).
struct RowChoice {
  std::vector<SortKey> order;         // the keys of ORDER BY, up to the first that is no column
  bool is_whole_order = false;        // there are no further keys
  std::vector<uint32_t> order_slots;  // all that ORDER BY uses
  bool takes_any = false;             // it has a LIMIT and no ORDER BY
  bool joins = false;
};

// Locks the rows of its input, reads them again, and tests those that have changed.
struct LockRowsNode : NodeOf<NodeKind::kLockRows> {
  std::vector<LockTarget> locks;
  std::vector<Recheck> rechecks;  // the whole condition, in order
  bool keeps_unmatched = false;   // a row that fails stays, with a null version
  bool locks_in_order = false;    // see txn::ReadOptions::in_order
  CompiledExpr rows_hint;         // how many rows will be asked for, where a LIMIT tells
  bool with_version = false;      // the version of the locked row goes into `version_slot`
  uint32_t version_slot = 0;
  std::optional<RowChoice> choice;  // if a table is locked with SKIP LOCKED
};

}  // namespace quorate::sql
