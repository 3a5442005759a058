// The values of those parts of a plan's expressions that are the same for all rows of one
// execution, such as `$1::date + interval '1 day'`, or the sorted elements of the list in
// `id = ANY ($1)`. A part is computed when a row first comes to it, so it raises no new error.
//
// A volatile call or a routine could change a setting that such a part reads. A plan that has one
// keeps no values (Plan::keeps_stable_values).
#pragma once

#include <absl/container/flat_hash_map.h>

#include <vector>

#include "values/types/type.h"

namespace quorate::sql {

class StableValues {
 public:
  struct Value {
    Datum value;
    std::vector<Datum> set = {};  // sorted, without nulls
    bool set_has_null = false;
    bool usable = true;  // false: it is too large, or an element has failed
  };

  // Statements that meet few rows pay nothing for a table.
  bool is_worth_keeping() { return ++asked_ > kAskedBeforeKeeping; }
  // `part` is any address that stands for it. The result is valid until the next keep().
  const Value* find(const void* part) const {
    const auto found = values_.find(part);
    return found != values_.end() ? &found->second : nullptr;
  }
  const Value* keep(const void* part, Value value) {
    size_t bytes = value.value.heap_bytes();
    for (const Datum& element : value.set) bytes += sizeof element + element.heap_bytes();
    if (bytes_ + bytes > kBytesMax)
      value = Value{.usable = false};
    else
      bytes_ += bytes;
    return &(values_[part] = std::move(value));
  }
  // The same for a correlated sub-query. `key` names it and the outer values that it reads.
  const Datum* find_result(const Bytes& key) const {
    const auto found = results_.find(key);
    return found != results_.end() ? &found->second : nullptr;
  }
  void keep_result(Bytes key, const Datum& value) {
    const size_t bytes = sizeof key + key.size() + sizeof value + value.heap_bytes();
    if (result_bytes_ + bytes > kResultBytesMax) return;
    result_bytes_ += bytes;
    results_.emplace(std::move(key), value);
  }
  void clear() {
    results_.clear();
    result_bytes_ = 0;
    values_.clear();
    bytes_ = 0;
  }

 private:
  static constexpr uint64_t kAskedBeforeKeeping = 8;
  static constexpr size_t kBytesMax = 16u << 20, kResultBytesMax = 1u << 20;

  absl::flat_hash_map<const void*, Value> values_;
  absl::flat_hash_map<Bytes, Datum> results_;
  uint64_t asked_ = 0;
  size_t bytes_ = 0, result_bytes_ = 0;
};

}  // namespace quorate::sql
