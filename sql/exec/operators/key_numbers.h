// Numbers the distinct keys of a hash table (hash_key()) in the order in which they are met.
//
// A key of one integer is kept as that. A batch of such keys is looked up in one tight loop, so that
// the waits for memory overlap.
#pragma once

#include <absl/container/flat_hash_map.h>

#include "sql/exec/execution.h"

namespace quorate::sql {

class KeyNumbers {
 public:
  static constexpr uint32_t kNone = ~0u;
  // The slot of a row that is its whole key, if that is an integer.
  static std::optional<uint32_t> integer_slot(const std::vector<CompiledExpr>& keys,
                                              std::span<const Type> types);
  static size_t bytes_of(BytesView key);  // in the table, about

  // The key's number, and whether it is new.
  std::pair<uint32_t, bool> add(const Bytes& key);
  uint32_t find(const Bytes& key) const;
  // A number for each row, by its integer_slot(). kNone also for a null.
  void find_all(const RowBatch& rows, uint32_t slot, std::vector<uint32_t>* out) const;
  void prefetch(const RowBatch& rows, uint32_t slot) const;
  // By number. The table is empty afterwards.
  std::vector<Bytes> take_keys();
  void clear();

 private:
  absl::flat_hash_map<int64_t, uint32_t> integers_;
  absl::flat_hash_map<Bytes, uint32_t> others_;
};

}  // namespace quorate::sql
