// What a transaction has locked and checked while a savepoint is open, so that a rollback to it can
// release those locks and forget those checks (safety: savepoint-locks).
//
// Bounded by limits::kTxnSavepointLogMax. When it is full, what it holds lasts to the transaction's end.
#pragma once

#include <vector>

#include "txn/read/read_set.h"

namespace quorate::txn {

class SavepointLog {
 public:
  // `checks`: where checks go that can't be undone any more.
  explicit SavepointLog(ReadSet& checks) : lasting_(checks) {}
  SavepointLog(const SavepointLog&) = delete;

  // `sequence`: the write buffer's, which never goes back.
  void add_lock(uint64_t sequence, KeySpan span);
  void add_check(uint64_t sequence, range::ReadSpan read);
  // As ReadSet::forget_from().
  void forget_checks_from(Timestamp from);
  // Forgets what came after the savepoint, and gives the spans of its locks.
  std::vector<KeySpan> rollback_to(uint64_t savepoint);
  // Nothing that it holds will be undone.
  void flush();

 private:
  ReadSet& lasting_;
  std::vector<std::pair<uint64_t, KeySpan>> locks_;
  std::vector<std::pair<uint64_t, range::ReadSpan>> checks_;
};

}  // namespace quorate::txn
