// A lock on a key that stands for no row (docs/decisions/0136-advisory-locks-of-transactions.md). It is
// waited for, released and proved at commit like a row lock that the client has asked for.
#pragma once

#include <functional>

#include "base/feature.h"
#include "range/api.h"
#include "range/keys.h"

namespace quorate::txn {

inline constexpr Feature kNamedLocks{Version::kFifthRelease,
                                     "an advisory lock in a leaseholder's memory"};

// What the keys of all such locks begin with.
inline const Bytes& named_locks_prefix() {
  static const Bytes prefix = range::keys::index_prefix(range::keys::kObjectLocksTable, IndexId(6));
  return prefix;
}
inline bool is_lock_name(BytesView key) { return key.starts_with(named_locks_prefix()); }

struct NamedLock {
  Bytes key;
  range::LockMode mode = range::LockMode::kExclusive;
  bool waits = true;
  // These keys are read at the present once the lock is taken. That is no read of the transaction.
  std::vector<Bytes> then_read = {};
  // Whether the lock is kept after that.
  std::function<bool(const range::RowSet&)> keeps = {};
};

}  // namespace quorate::txn
