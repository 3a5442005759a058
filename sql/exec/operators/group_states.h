// The states of a plan node's aggregates, for each of its groups. Those of a group lie together, and
// never move.
#pragma once

#include <absl/container/flat_hash_set.h>
#include <absl/container/inlined_vector.h>

#include "sql/plan/nodes/aggregate.h"

namespace quorate::sql {

class GroupStates {
 public:
  using Seen = absl::flat_hash_set<Bytes>;

  explicit GroupStates(const std::vector<AggregateStep>& steps);
  ~GroupStates() { clear(); }
  GroupStates(const GroupStates&) = delete;

  size_t size() const { return groups_.size(); }
  size_t group_bytes() const { return group_bytes_ + sizeof(char*); }
  void add();
  void* state(size_t group, size_t aggregate) const { return groups_[group] + offsets_[aggregate]; }
  // The arguments that an aggregate with DISTINCT has met.
  Seen& seen(size_t group, size_t aggregate) const {
    return *reinterpret_cast<Seen*>(groups_[group] + offsets_[aggregate] - kSeenBytes);
  }
  void prefetch(size_t group) const {
    __builtin_prefetch(groups_[group]);
    __builtin_prefetch(groups_[group] + group_bytes_ - 1);
  }
  // Ends the group's states. Gives the bytes that they had allocated.
  size_t drop(size_t group);
  void clear();

 private:
  static constexpr size_t kAlignment = 16;
  static constexpr size_t kSeenBytes = (sizeof(Seen) + kAlignment - 1) / kAlignment * kAlignment;

  const std::vector<AggregateStep>& steps_;
  absl::InlinedVector<size_t, 4> offsets_;
  size_t group_bytes_ = 0;
  absl::InlinedVector<char*, 1> groups_;  // null: dropped
  absl::InlinedVector<void*, 1> blocks_;
  std::span<char> unused_;  // of the last block
};

}  // namespace quorate::sql
