// What the options of a read mean for its locks, and for what the transaction must remember.
#pragma once

#include "txn/transaction.h"

namespace quorate::txn {

inline bool takes_lock(const ReadOptions& options) {
  return options.lock != LockMode::kNone && options.wait != WaitPolicy::kPass &&
         options.wait != WaitPolicy::kPeek;
}

inline bool is_locked(const ReadOptions& options, const range::RowSet& rows, size_t row) {
  return takes_lock(options) && options.scope != LockScope::kExtent &&
         options.scope != (rows.present(row) ? LockScope::kAbsent : LockScope::kPresent);
}

inline bool locks_rows(const ReadOptions& options) {
  return takes_lock(options) &&
         (options.scope == LockScope::kAll || options.scope == LockScope::kPresent);
}

inline bool is_rehearsed(const ReadOptions& options) {
  return options.postpone == Postpone::kRehearsal;
}

// See ReadOptions::look.
inline bool only_looks(const ReadOptions& options) {
  return options.lock == LockMode::kNone && options.wait == WaitPolicy::kSkipLocked;
}

// No row has such a key.
inline bool is_too_long(BytesView key) { return key.size() > limits::kKeyBytesMax; }

}  // namespace quorate::txn
