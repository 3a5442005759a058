// What a transaction has read without its leaseholder: one row, from this node's replica or from a
// version that is only proposed, or keys that this node's replica shows to be free. The writes that are
// made from them verify them (safety: guess-verified).
#pragma once

#include "txn/txn_channel.h"

namespace quorate::txn {

class GuessedRow {
 public:
  explicit GuessedRow(TxnChannel& channel) : channel_(channel) {}

  void allow(Transaction::Guessable what) { allowed_ = what; }
  // Answers a locking get from this node's replica. Nothing is locked or remembered as read.
  bool try_guess(std::span<const Bytes> keys, const ReadOptions& options, range::RowSet* out);
  // Whether this read may be given a proposed version (range::GetRequest::follows).
  bool asks_to_follow(const ReadOptions& options);
  void note_proposed(const range::RowSet& rows);

  // See Transaction::infer_free(). This notes no guess.
  bool are_drawn_keys_free(std::span<const Bytes> keys) const;

  bool is_guessed() const { return !guesses_.empty(); }
  void add_to(CommitWork* work) const;
  // False if a key that was guessed is not written, so that the commit would not check it.
  bool is_verified_by(const CommitWork& work) const;

 private:
  struct Guess {
    Bytes key;
    uint64_t value = 0;  // see range::RowWrite::guess
  };

  bool replica_lacks(std::span<const Bytes> keys, range::RowSet* scratch) const;
  bool guess_free(std::span<const Bytes> keys, range::RowSet* out);
  void note(BytesView key, uint64_t value);

  TxnChannel& channel_;
  std::vector<Guess> guesses_;  // one row, or free keys
  Transaction::Guessable allowed_ = Transaction::Guessable::kNothing;
  bool follows_ = false;  // a read has asked to
};

}  // namespace quorate::txn
