#include "replication/send/log_growth.h"

#include <algorithm>

namespace quorate::replication {

void LogGrowth::sample(Timestamp at, uint64_t total) {
  if (samples_.size() == kSamplesMax) {
    for (size_t i = 1; i < kSamplesMax / 2; ++i) samples_[i] = samples_[2 * i];
    samples_.resize(kSamplesMax / 2);
  }
  samples_.push_back({at, total});
}

uint64_t LogGrowth::bytes_since(Timestamp at) const {
  const auto first = std::ranges::lower_bound(samples_, at, {}, &Sample::at);
  return first == samples_.end() ? 0 : samples_.back().total - first->total;
}

void LogGrowth::forget_before(Timestamp at) {
  samples_.erase(samples_.begin(), std::ranges::lower_bound(samples_, at, {}, &Sample::at));
}

}  // namespace quorate::replication
