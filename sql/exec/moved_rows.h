// Tells a row that moved to another key from one that was deleted (safety: changed-row).
//
// A writer that moves a row also deletes the old key under a reserved index id. No row is ever
// stored there, so this leaves only a tombstone: the move marker. It has the commit's timestamp, and
// is collected like any other. Frozen: on disk, from cluster version 4.
#pragma once

#include <set>

#include "sql/exec/execution.h"

namespace quorate::sql {

enum class RowMove : uint8_t { kNewKey, kOtherPartition };

// `key`: the primary key that the row had.
Status mark_move(const ExecContext& context, BytesView key, RowMove move);

// Of one statement that locks rows which it has read at `snapshot` or later.
class MovedRows {
 public:
  MovedRows(ExecContext& context, Timestamp snapshot);

  // Whether the statement must start over, because a row has left one of these keys for another.
  // 40001 if it went to another partition.
  runtime::Task<Result<bool>> any_moved(const PlanNode::LockTarget* target,
                                        const range::RowSet* locked);
  bool may_have_moved(const range::RowSet& locked, size_t row) const {
    return !locked.present(row) || locked.ts(row) > snapshot_;
  }

 private:
  runtime::Task<Result<bool>> read_markers(const PlanNode::LockTarget* target,
                                           const range::RowSet* locked);
  runtime::Task<Result<bool>> guess(const PlanNode::LockTarget* target, BytesView key,
                                    Timestamp gone_at);

  ExecContext& context_;
  const Timestamp snapshot_;
  const bool has_markers_;
  // Without markers:
  std::set<std::pair<uint32_t, Timestamp>> deletions_;  // of a relation: commits that moved no row
  std::optional<uint32_t> too_large_;  // a relation whose gone rows count as deleted
};

}  // namespace quorate::sql
