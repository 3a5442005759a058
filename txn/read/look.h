// What a SKIP LOCKED query has read to find the rows that it locks (safety: skip-locked).
//
// The rows that it returns are read again under their locks. Of all others it relies on one thing:
// that it has missed none. So a look conflicts only with a row that arrives or changes, passes the
// query's tests, sorts before the last row that was wanted, and was not passed over for a lock.
//
// The last two are known only when the query stops. A look is therefore kept apart from the
// transaction's other reads until it is closed, and is not proved when a lock moves the read timestamp.
#pragma once

#include <deque>
#include <set>

#include "base/limits.h"
#include "txn/read/read_set.h"

namespace quorate::txn {

// The reads of one index.
struct LookedRows {
  ReadSet reads{limits::kTxnReadSpansMax, limits::kTxnReadBytesMax};
  std::optional<range::ColumnTest> wanted;  // fails for the rows that the query has not come to
  // The same by key, which spares other writers a wait for this transaction's proof. `key` is the last
  // that the query has come to in a scan of this index.
  void stop_at(BytesView key, bool reverse);
  void leave_out(BytesView key);
  // All of it counts again.
  void go_on();

  KeySpan reached = KeySpan::all();  // of stored keys
  std::set<Bytes> left_out;          // likewise
};

class Look {
 public:
  // `proves_arrivals`: the cluster knows range::ReadSpan::only_arrivals.
  explicit Look(bool proves_arrivals) : proves_arrivals_(proves_arrivals) {}

  LookedRows* add_index() { return &indexes_.emplace_back(); }
  // The row does not count as read here. Beyond a limit it does.
  void pass_over(BytesView key);
  // While the query has got enough rows, and any would have done, nothing counts as read.
  void set_satisfied(bool satisfied) { satisfied_ = satisfied; }
  void close() { closed_ = true; }
  bool is_closed() const { return closed_; }

  void add_to(ReadSet* out);
  // All of it is proved up to `to`.
  void advance(Timestamp to);

 private:
  const bool proves_arrivals_;
  std::deque<LookedRows> indexes_;
  std::set<Bytes> passed_over_;  // stored keys
  bool satisfied_ = false, closed_ = false;
};

}  // namespace quorate::txn
