#include "sql/exec/operators/group_states.h"

#include "base/memory.h"

namespace quorate::sql {

GroupStates::GroupStates(const std::vector<AggregateStep>& steps) : steps_(steps) {
  for (const AggregateStep& step : steps) {
    if (step.distinct) group_bytes_ += kSeenBytes;
    offsets_.push_back(group_bytes_);
    group_bytes_ += (step.info->ops.size + kAlignment - 1) / kAlignment * kAlignment;
  }
  group_bytes_ = std::max(group_bytes_, kAlignment);
}

void GroupStates::add() {
  constexpr size_t kBlockBytes = 32u << 10;
  if (unused_.empty()) {
    const size_t bytes = (1 + std::min(size(), kBlockBytes / group_bytes_)) * group_bytes_;
    blocks_.push_back(nullptr);
    blocks_.back() = allocate_memory(bytes);
    unused_ = {static_cast<char*>(blocks_.back()), bytes};
  }
  char* const group = unused_.data();
  unused_ = unused_.subspan(group_bytes_);
  groups_.push_back(nullptr);
  for (size_t a = 0; a < steps_.size(); ++a) {
    if (steps_[a].distinct) new (group + offsets_[a] - kSeenBytes) Seen();
    steps_[a].info->ops.init(group + offsets_[a]);
  }
  groups_.back() = group;
}

size_t GroupStates::drop(size_t group) {
  if (groups_[group] == nullptr) return 0;
  size_t bytes = 0;
  for (size_t a = 0; a < steps_.size(); ++a) {
    const AggregateOps& ops = steps_[a].info->ops;
    bytes += ops.memory(state(group, a));
    ops.destroy(state(group, a));
    if (steps_[a].distinct) std::destroy_at(&seen(group, a));
  }
  groups_[group] = nullptr;
  return bytes;
}

void GroupStates::clear() {
  for (size_t group = 0; group < size(); ++group) drop(group);
  for (void* block : blocks_) free_memory(block);
  groups_.clear();
  blocks_.clear();
  unused_ = {};
}

}  // namespace quorate::sql
