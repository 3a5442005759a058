// The last rows that a SERIALIZABLE transaction has read with an exclusive lock, so that the statement
// or step that follows need not ask their range again: an UPDATE after SELECT FOR UPDATE, or the
// locking of rows that a scan has locked already.
//
// This does not rest on the lock. All columns were read at the read timestamp, so a read at that
// timestamp finds the same for ever (safety: refresh). A lock that was lost is noticed by the commit.
#pragma once

#include <bitset>

#include "range/api.h"

namespace quorate::txn {

class LockedRows {
 public:
  // Keeps the rows that are present, unless they are many or large. Older ones may go.
  void add(const range::RowSet& rows, Timestamp read_ts, range::LockMode held);
  // All of the keys or, with false, none.
  bool get(std::span<const Bytes> keys, Timestamp read_ts, range::LockMode wanted,
           range::RowSet* out) const;
  void clear() { rows_.clear(); }

 private:
  static constexpr size_t kRowsMax = 32, kBytesMax = 16u << 10;

  range::RowSet rows_;
  std::bitset<kRowsMax> exclusive_;  // the others are locked FOR NO KEY UPDATE
  Timestamp read_ts_;
};

}  // namespace quorate::txn
