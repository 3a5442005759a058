// Locks, for many rows at once, what their updates would lock one after another: the unique keys that
// they get, and the rows themselves where a key or the partition changes.
//
// The updates do not rely on it. One that finds its locks here only saves its round trips, and any
// other takes its locks itself.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include "sql/exec/execution.h"

namespace quorate::sql {

// Gives the rows in key order, each once; or none, if they are too large to be read together.
runtime::Task<Result<range::RowSet>> lock_together(ExecContext* context, std::vector<Bytes> keys,
                                                   txn::ReadOptions options);

class FutureKeys {
 public:
  void add_row(Bytes primary_key);
  void add_free_key(Bytes key);
  // Locks what was added since the last call, in two round trips at most. `codec`: of any table.
  runtime::Task<Status> lock(ExecContext* context, const RowCodec* codec);

  bool holds_row(const Bytes& primary_key) const { return rows_.contains(primary_key); }
  // The base for a write of the key, if it was found free. Given once, since it is then written.
  std::optional<Timestamp> take_free_key(const Bytes& key);
  void clear();

 private:
  static constexpr size_t kBytesMax = 1u << 20;  // of all keys until clear()

  bool has_room_for(const Bytes& key) { return (bytes_ += sizeof key + key.size()) <= kBytesMax; }

  std::vector<Bytes> wanted_rows_, wanted_keys_;
  absl::flat_hash_set<Bytes> rows_;
  absl::flat_hash_map<Bytes, Timestamp> free_;
  size_t bytes_ = 0;
};

}  // namespace quorate::sql
