// How a transaction writes when it outgrows its buffer: it sends its rows early, as sorted runs
// (txn/bulk/run_writer.h). Rows come from the buffer, or pass it by if they are loaded or streamed.
// The members without a comment are those of Transaction.
#pragma once

#include "txn/bulk/run_writer.h"
#include "txn/held_locks.h"

namespace quorate::txn {

class BulkWriter {
 public:
  BulkWriter(TxnState& state, TxnChannel& channel, WriteBuffer& buffer, HeldLocks& locks)
      : state_(state), channel_(channel), buffer_(buffer), locks_(locks), runs_(channel) {}
  BulkWriter(const BulkWriter&) = delete;

  // Whether runs have been sent, and whether rows wait to be sent.
  bool has_runs() const { return runs_.active(); }
  bool has_piles() const { return !runs_.empty(); }
  RunWriter& runs() { return runs_; }
  const RunWriter& runs() const { return runs_; }

  Status load(const storage::RunRow& row);
  void stream_writes(TableId table);
  bool is_streamed(BytesView key) const { return !streamed_.empty() && key.starts_with(streamed_); }
  // Takes the write of a key that is_streamed().
  Status pile(const storage::RunRow& row);
  bool needs_relief() const;
  runtime::Task<Status> relieve();
  runtime::Task<Status> spill_idle();
  runtime::Task<Status> settle();
  // Everything that is buffered becomes runs.
  runtime::Task<Status> spill();
  // Another statement begins, or a suspended one resumes.
  void end_load() { loading_ = false; }
  // Runs that were sent after `mark` do not count any more.
  void undo_above(uint64_t mark);
  // After a read beside own runs: fails unless they were all still there.
  runtime::Task<Status> confirm_runs();

 private:
  bool is_buffer_full() const;
  runtime::Task<Status> send_piles(bool all, uint64_t fixed = 0);

  TxnState& state_;
  TxnChannel& channel_;
  WriteBuffer& buffer_;
  HeldLocks& locks_;
  RunWriter runs_;
  Bytes streamed_;        // the prefix of keys that pass the buffer by
  bool loading_ = false;  // the present statement loads
};

}  // namespace quorate::txn
