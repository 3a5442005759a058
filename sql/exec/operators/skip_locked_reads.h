// Tells the transaction how much of what a SKIP LOCKED query has scanned it relies on (txn/read/look.h).
//
// The scans below a kLockRows read ahead, or read everything for a sort. But a query that stops at its
// LIMIT has made no use of the rows that sort behind its last one, and other workers must be free to
// take those, and producers to add more.
#pragma once

#include "sql/exec/execution.h"
#include "sql/plan/nodes/lock.h"
#include "sql/plan/nodes/scan.h"
#include "txn/read/look.h"

namespace quorate::sql {

class SkipLockedReads {
 public:
  SkipLockedReads(const RowChoice& choice, std::shared_ptr<txn::Look> look)
      : choice_(choice), look_(std::move(look)) {}
  SkipLockedReads(const SkipLockedReads&) = delete;
  ~SkipLockedReads() { look_->close(); }

  // While it lasts, scans are remembered in `reads`, which may be null.
  class Scope {
   public:
    Scope(ExecContext* context, SkipLockedReads* reads)
        : context_(context), outer_(std::exchange(context->skip_locked, reads)) {}
    Scope(const Scope&) = delete;
    ~Scope() { context_->skip_locked = outer_; }

   private:
    ExecContext* const context_;
    SkipLockedReads* const outer_;
  };

  // For txn::ReadOptions::look, where the node reads that index.
  static txn::LookedRows* look_of(const ExecContext& context, const ScanNode& node, size_t index);

  // The query starts. If it does so again, its input may reuse what it has read, so all of that counts.
  void note_open() { ++opens_; }
  // The query goes on, and relies on all that was scanned until it stops.
  void go_on();
  // `row` is the last of the input that it has tried to lock.
  void stop_at(std::span<const Datum> row, const Frame& frame);
  const std::shared_ptr<txn::Look>& look() const { return look_; }

 private:
  const RowChoice& choice_;
  const std::shared_ptr<txn::Look> look_;
  std::map<std::pair<const ScanNode*, size_t>, txn::LookedRows*> indexes_;
  uint64_t opens_ = 0;
};

}  // namespace quorate::sql
