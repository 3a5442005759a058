#include "node/page/busiest_ranges.h"

#include <algorithm>
#include <utility>

namespace quorate::node {

void BusiestRanges::step(const range::Store& store) {
  constexpr size_t kLookedAtAStep = 1000, kFoundMax = 64;
  const range::ReplicaRound::Piece piece = round_.next(store, kLookedAtAStep);
  for (const RangeId id : piece.ranges) {
    const auto& leaseholder = store.replicas().at(id)->leaseholder();
    if (leaseholder == nullptr) continue;
    const uint64_t requests = current_[id] = leaseholder->requests();
    if (const auto last = last_.find(id); last != last_.end() && requests > last->second)
      risen_.emplace_back(requests - last->second, id);
  }
  std::ranges::sort(risen_, std::greater<>());
  risen_.resize(std::min(risen_.size(), kFoundMax));
  if (!piece.ends_round) return;
  found_.clear();
  for (const auto& [requests, id] : risen_) found_.push_back(id);
  risen_.clear();
  last_ = std::exchange(current_, {});
}

}  // namespace quorate::node
