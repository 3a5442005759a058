// Estimates the processor time that one thread spends under a lock, from a random sample of its
// holds. Wall time would also count the time for which the thread was preempted.
#pragma once

#include "base/metrics.h"
#include "runtime/executor.h"
#include "runtime/random.h"
#include "runtime/range_lock.h"

namespace quorate::runtime {

class HoldMeter final : public HoldObserver {
 public:
  // Measures one hold in `one_in`.
  HoldMeter(Counter& micros, uint32_t one_in) : micros_(micros), one_in_(one_in) {}

  void begin() override;
  void end() override;

 private:
  Counter& micros_;
  const uint32_t one_in_;
  Random random_{1};
  bool measuring_ = false;
  Duration began_{0};
  Duration uncounted_{0};  // may be negative, since the clock's own cost varies
};

}  // namespace quorate::runtime
