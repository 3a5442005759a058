// Decides which reads a transaction must remember, and keeps them in two sets.
//
// Its reads must hold whenever the read timestamp moves, and at SERIALIZABLE also at commit. Below
// SERIALIZABLE only its checks, the reads of constraints, must hold at commit.
#pragma once

#include "txn/read/look.h"
#include "txn/read/read_set.h"
#include "txn/savepoint_log.h"
#include "txn/txn_channel.h"
#include "txn/txn_state.h"
#include "txn/write_buffer.h"

namespace quorate::txn {

class ReadTracker {
 public:
  ReadTracker(const TxnState& state, const TxnChannel& channel, const WriteBuffer& buffer);
  ReadTracker(const ReadTracker&) = delete;

  // Each notes what was read at the timestamp `at`.
  void note_point(const range::RowSet& rows, size_t row, const ReadOptions& options, Timestamp at);
  void note_span(KeySpan span, const ScanOptions& options, Timestamp at);
  // Notes all of `rows` as one span, if the transaction locks very many. False: it has noted nothing.
  bool note_as_span(const range::RowSet& rows, const ReadOptions& options, Timestamp at);

  std::shared_ptr<Look> begin_look();  // see Transaction
  // Between statements: closed looks become reads like any other.
  void adopt_looks();
  void close_looks();  // and adopts them
  // Whether the read timestamp has moved since a look, which may not have been proved up to it.
  bool has_older_look() const { return first_look_ && first_look_ < channel_.header.read_ts; }

  // See Transaction::keep_reads_as_checks().
  void keep_reads_as_checks();
  Timestamp checked_at() const { return checked_at_; }  // the last snapshot of which it did so
  void forget_checks_from(Timestamp from);
  void clear();
  // After it, the set of proved_at_commit() is complete.
  void prepare_commit();

  ReadSet& reads() { return reads_; }
  ReadSet& proved_at_commit() { return state_.is_serializable() ? reads_ : checks_; }
  SavepointLog& savepoint_log() { return savepoint_log_; }

  size_t bytes() const { return reads_.bytes() + checks_.bytes(); }
  // After close_looks(), and without savepoints.
  template <class A>
  void serialize(A& a) {
    a(reads_, checks_, batched_reads_, checked_at_, first_look_);
  }

 private:
  bool remembers() const;
  bool is_unnoted(const ReadOptions& options) const;
  bool refreshes_check(const ReadOptions& options) const;
  void note_check(range::ReadSpan read);
  void collect_closed_looks();

  const TxnState& state_;
  const TxnChannel& channel_;
  const WriteBuffer& buffer_;
  ReadSet reads_, checks_;
  SavepointLog savepoint_log_{checks_};
  size_t batched_reads_ = 0;  // see note_as_span()
  Timestamp checked_at_;
  std::vector<std::shared_ptr<Look>> looks_;
  ReadSet looked_;  // of closed looks
  Timestamp first_look_;
};

// Whether a rollback to a savepoint can undo a lock or check of the key.
bool is_undoable(const WriteBuffer& buffer, BytesView key);

}  // namespace quorate::txn
