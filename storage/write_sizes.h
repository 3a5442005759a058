// Which sizes of writes have filled a memtable. Those who have filled it wait for its checkpoint,
// and much smaller writes pass them (docs/decisions/0127-small-writes-pass.md).
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <numeric>

namespace quorate::storage {

class WriteSizes {
 public:
  // Writes below this are all of one kind, since small commits share entries.
  static constexpr size_t kSmallBytes = 16u << 10;

  // A write of `bytes` has added `growth` to the memtable.
  void add(size_t bytes, size_t growth) {
    growth_[bucket(bytes)] += growth;
    total_ += growth;
  }
  // Whether more than half has come from writes that are not small, and several times this size.
  bool mostly_larger_than(size_t bytes) const {
    const size_t first = std::clamp(bucket(bytes) + 2, bucket(kSmallBytes), growth_.size());
    return std::accumulate(growth_.begin() + first, growth_.end(), size_t{0}) > total_ / 2;
  }

 private:
  static size_t bucket(size_t bytes) { return std::bit_width(bytes); }

  std::array<size_t, 65> growth_ = {};
  size_t total_ = 0;
};

}  // namespace quorate::storage
