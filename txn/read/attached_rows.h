// Rows of attached backups, which lie in no range (backup/attach/).
//
// A transaction hands reads of their keys to AttachedRows. They never change, so it remembers no such
// read. Writes and locks fail with 25006, and nothing is read in place.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "range/api.h"
#include "range/keys.h"
#include "runtime/cancel.h"
#include "runtime/task.h"

namespace quorate::txn {

// Frozen: on disk. Other storage ids have at most 27 bits.
inline constexpr uint64_t kAttachedBit = uint64_t{1} << 31;

inline TableId attached_storage(TableId unique) { return TableId(unique.value | kAttachedBit); }
inline bool is_attached(TableId storage) { return (storage.value & kAttachedBit) != 0; }
// An attached table is never interleaved.
inline bool is_attached_key(BytesView key) {
  return key.size() > 1 && static_cast<uint8_t>(key[1]) >= kAttachedBit >> 24 &&
         key[0] == range::keys::kTablePrefix;
}
inline bool any_attached(std::span<const Bytes> keys) {
  return std::ranges::any_of(keys, [](const Bytes& key) { return is_attached_key(key); });
}

// A get if it has keys, else a scan within one index. As in Transaction.
struct AttachedRead {
  std::vector<Bytes> keys;
  bool caller_splits = false;
  KeySpan span;
  bool reverse = false;
  uint64_t rows_max = 0;
  std::optional<Timestamp> as_of;  // of a read of the past: the table may have been detached since
};

struct AttachedAnswer {
  range::RowSet rows;
  KeySpan rest = KeySpan::nothing();
};

class AttachedRows {
 public:
  virtual runtime::Task<Result<AttachedAnswer>> read(AttachedRead request,
                                                     runtime::CancelToken cancel) = 0;

 protected:
  ~AttachedRows() = default;
};

class TxnState;

Status attached_is_read_only();
// Reads for a transaction. `attached` is null on a server that has none; `rest` is null for a get.
runtime::Task<Result<range::RowSet>> read_attached(AttachedRows* attached, TxnState* state,
                                                   AttachedRead request, range::LockMode lock,
                                                   KeySpan* rest, runtime::CancelToken cancel);

}  // namespace quorate::txn
