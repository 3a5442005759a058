// How much of something was used in the last one to two minutes. A store keeps spare room on the disk
// only up to that, so an idle one gives it back.
#pragma once

#include <cstdint>

#include "runtime/executor.h"

namespace quorate::storage {

class RecentUse {
 public:
  static constexpr runtime::Duration kPeriod = std::chrono::minutes(1);

  void add(runtime::Instant now, uint64_t amount) {
    if (now - began_ >= kPeriod) {
      earlier_ = now - began_ >= 2 * kPeriod ? 0 : present_;
      present_ = 0;
      began_ = now;
    }
    present_ += amount;
  }
  uint64_t at(runtime::Instant now) const {
    if (now - began_ >= 2 * kPeriod) return 0;
    return now - began_ >= kPeriod ? present_ : present_ + earlier_;
  }

 private:
  runtime::Instant began_;  // the present period
  uint64_t present_ = 0, earlier_ = 0;
};

}  // namespace quorate::storage
