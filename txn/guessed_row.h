// The one row of a transaction that was read from this node's replica, or from a version that is only
// proposed. The write that is made from it verifies it (safety: guess-verified).
#pragma once

#include "txn/txn_channel.h"

namespace quorate::txn {

class GuessedRow {
 public:
  explicit GuessedRow(TxnChannel& channel) : channel_(channel) {}

  // See Transaction::allow_guess(). The permission is for the next try_get().
  void allow() { allowed_ = true; }
  bool take_permission() { return std::exchange(allowed_, false); }
  // Reads the row from this node's replica. It is neither locked nor remembered as read.
  bool try_guess(const Bytes& key, range::RowSet* out);
  // Whether this read may be given a proposed version (range::GetRequest::follows).
  bool asks_to_follow(const ReadOptions& options);
  void note_proposed(const range::RowSet& rows);

  bool is_guessed() const { return guess_ != 0; }
  void add_to(CommitWork* work) const;

 private:
  TxnChannel& channel_;
  uint64_t guess_ = 0;  // see range::RowWrite
  bool allowed_ = false;
  bool follows_ = false;  // a read has asked to
};

}  // namespace quorate::txn
