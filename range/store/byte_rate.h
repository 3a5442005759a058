// Spreads bytes over time. Turns are given in order, and a pause saves nothing up.
#pragma once

#include <algorithm>

#include "runtime/sync.h"

namespace quorate::range {

class ByteRate {
 public:
  ByteRate(runtime::Executor& executor, uint64_t bytes_per_second)
      : executor_(executor), bytes_per_second_(bytes_per_second) {}

  void set(uint64_t bytes_per_second) { bytes_per_second_ = bytes_per_second; }
  // Returns when the bytes of all earlier calls have had their time.
  runtime::Task<void> pass(uint64_t bytes) {
    const runtime::Instant now = executor_.now();
    const runtime::Instant turn = std::max(next_, now);
    next_ = turn + std::chrono::microseconds(bytes * 1'000'000 / bytes_per_second_);
    if (turn > now) (void)co_await runtime::sleep_for(executor_, turn - now);
  }

 private:
  runtime::Executor& executor_;
  uint64_t bytes_per_second_;
  runtime::Instant next_;
};

}  // namespace quorate::range
