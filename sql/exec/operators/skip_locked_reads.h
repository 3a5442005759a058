// Tells the transaction how much of what a SKIP LOCKED query has scanned it relies on (txn/read/look.h).
//
// The scans below a kLockRows read ahead, or read everything for a sort. But a query that stops at its
// LIMIT has made no use of the rows that sort behind its last one, and other workers must be free to
// take those, and producers to add more.
//
// If one scan gives the rows in their order, the keys of other workers' rows are left out altogether.
// Otherwise each commit would wait for those before it, to learn that they do not conflict.
#pragma once

#include "sql/exec/execution.h"
#include "sql/plan/nodes/lock.h"
#include "sql/plan/nodes/scan.h"
#include "txn/read/look.h"

namespace quorate::sql {

class SkipLockedReads {
 public:
  SkipLockedReads(const LockRowsNode& node, std::shared_ptr<txn::Look> look);
  SkipLockedReads(const SkipLockedReads&) = delete;
  ~SkipLockedReads() { look_->close(); }

  // While it lasts, scans are remembered in `reads`, which may be null.
  class Scope {
   public:
    Scope(ExecContext* context, SkipLockedReads* reads)
        : context_(context), outer_(std::exchange(context->attempt.skip_locked, reads)) {}
    Scope(const Scope&) = delete;
    ~Scope() { context_->attempt.skip_locked = outer_; }

   private:
    ExecContext* const context_;
    SkipLockedReads* const outer_;
  };

  // For txn::ReadOptions::look, where the node reads that index.
  static txn::LookedRows* look_of(const ExecContext& context, const ScanNode& node, size_t index);
  // A scan that has such a look has got these entries of the index.
  static Status note_entries(const ExecContext& context, const TableScanNode& node, size_t index,
                             const range::RowSet& entries);

  // The query starts. If it does so again, its input may reuse what it has read, so all of that counts.
  void note_open() { ++opens_; }
  // The query goes on, and relies on all that was scanned until it stops.
  void go_on();
  // The row with this primary key does not count as read.
  void pass_over(BytesView key);
  // `row` is the last of the input that it has tried to lock, and `key` its primary key.
  void stop_at(std::span<const Datum> row, BytesView key, const Frame& frame);
  const std::shared_ptr<txn::Look>& look() const { return look_; }

 private:
  void leave_out_entries_behind(BytesView key);

  const RowChoice& choice_;
  const std::shared_ptr<txn::Look> look_;
  std::map<std::pair<const ScanNode*, size_t>, txn::LookedRows*> indexes_;
  uint64_t opens_ = 0;
  const TableScanNode* const ordered_scan_;      // null: the rows do not come straight from one
  size_t scanned_index_ = 0;                     // of that scan
  std::map<Bytes, Bytes, std::less<>> entries_;  // the latest that it has found, by primary key
};

}  // namespace quorate::sql
