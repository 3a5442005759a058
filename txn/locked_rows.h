// The last rows that a SERIALIZABLE transaction has read FOR UPDATE, so that the UPDATE which follows
// need not ask their range again.
//
// This does not rest on the lock. All columns were read at the read timestamp, so a read at that
// timestamp finds the same for ever (safety: refresh). A lock that was lost is noticed by the commit.
#pragma once

#include "range/api.h"

namespace quorate::txn {

class LockedRows {
 public:
  // Keeps the rows that are present, unless they are many or large. Older ones may go.
  void add(const range::RowSet& rows, Timestamp read_ts);
  // All of the keys or, with false, none.
  bool get(std::span<const Bytes> keys, Timestamp read_ts, range::RowSet* out) const;
  void clear() { rows_.clear(); }

 private:
  range::RowSet rows_;
  Timestamp read_ts_;
};

}  // namespace quorate::txn
