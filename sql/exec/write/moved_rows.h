// Tells a row that moved to another key from one that was deleted (safety: changed-row).
//
// A writer that moves a row also deletes the old key under a reserved index id. No row is ever
// stored there, so this leaves only a tombstone: the move marker. It has the commit's timestamp, and
// is collected like any other. A second tombstone, the link, tells where the row went:
//
//     marker | the writer's clock, 8 bytes, big-endian | the new key, if there is room for it
//
// Frozen: on disk.
#pragma once

#include "sql/exec/execution.h"
#include "sql/plan/nodes/lock.h"

namespace quorate::sql {

enum class RowMove : uint8_t { kNewKey, kOtherPartition };

// `key`: the primary key that the row had.
Status mark_move(const ExecContext& context, BytesView key, RowMove move, BytesView new_key = {});

// 40001 if the row that a cursor stands on has left its key. `version`: of the row that was locked
// under that key, if any.
runtime::Task<Status> check_cursor_row(ExecContext* context, const CursorPosition* cursor,
                                       std::optional<Timestamp> version);
// 40001 if one of these rows, which a lock found gone, went to another partition after the snapshot.
runtime::Task<Status> check_not_in_other_partition(ExecContext* context,
                                                   const range::RowSet* locked);

// Of one statement that locks rows which it has read at `snapshot` or later.
class MovedRows {
 public:
  MovedRows(ExecContext& context, Timestamp snapshot);

  // The positions of the keys that a row has left for another. 40001 if a row went to
  // another partition.
  runtime::Task<Result<std::vector<size_t>>> find_moved(const LockTarget* target,
                                                        const range::RowSet* locked);
  // Locks such a row where it is now, and gives it, or its absence. Nothing: it can't be told from the
  // statement's other rows, and the statement must start over. `last_read`: the statement has read
  // at no later time.
  runtime::Task<Result<std::optional<range::RowSet>>> follow(const LockTarget* target, Bytes key,
                                                             Timestamp version,
                                                             Timestamp last_read);
  bool may_have_moved(const range::RowSet& locked, size_t row) const {
    return !locked.present(row) || locked.ts(row) > snapshot_;
  }

 private:
  runtime::Task<Result<bool>> is_new_to_statement(Bytes key, Bytes origin, Timestamp last_read);

  ExecContext& context_;
  const Timestamp snapshot_;
  std::map<Bytes, Bytes> origins_;  // of the rows that were followed, by their present keys
  size_t followed_ = 0;
};

}  // namespace quorate::sql
