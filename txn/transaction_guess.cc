// A write that is made from this node's replica of its row, or from a version that is only proposed
// (safety: guess-verified).
#include "base/mark.h"
#include "range/guess.h"
#include "txn/transaction_impl.h"

namespace quorate::txn {

// The row is neither locked nor remembered as read: the check of its write stands for both.
bool TransactionImpl::try_guess(std::span<const Bytes> keys, const ReadOptions& options,
                                range::RowSet* out) {
  RangeSender& sender = channel_.node().sender;
  if (keys.size() != 1 || !is_exclusive(options.lock) || has_locks() || has_writes() ||
      !sender.guess_row(keys[0], out) || out->ts(0) > channel_.header.read_ts)
    return false;
  MARK("txn: a row is guessed from this node's replica");
  guess_ = range::guess_of(out->value(0));
  channel_.node().counters.guesses.add();
  if (channel_.trace) channel_.trace->guessed(keys[0]);
  return true;
}

// A trace is to show the wait for the commit before.
bool TransactionImpl::asks_to_follow(const ReadOptions& options) {
  if (follows_ && channel_.node().options.bugs.has<"proposed_row_told">()) return true;
  if (!options.follows || channel_.trace) return false;
  return follows_ = true;
}

void TransactionImpl::note_proposed(const range::RowSet& rows) {
  channel_.node().counters.follows.add();
  if (!channel_.node().options.bugs.has<"proposed_row_told">())
    guess_ = range::guess_of(rows.value(0));
}

}  // namespace quorate::txn
