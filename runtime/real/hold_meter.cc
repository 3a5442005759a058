#include "runtime/real/hold_meter.h"

#include "runtime/real/cpu_limit.h"

namespace quorate::runtime {

// Reading the clock is a system call, which takes longer than most holds. So its cost is measured
// too, and subtracted.
void HoldMeter::begin() {
  measuring_ = random_.below(one_in_) == 0;
  if (!measuring_) return;
  const Duration first = cpu_time_of_thread(), second = cpu_time_of_thread();
  began_ = second + (second - first);
}

void HoldMeter::end() {
  if (!std::exchange(measuring_, false)) return;
  uncounted_ += (cpu_time_of_thread() - began_) * one_in_;
  const auto whole = std::chrono::duration_cast<std::chrono::microseconds>(uncounted_);
  if (whole.count() <= 0) return;
  micros_.add(static_cast<uint64_t>(whole.count()));
  uncounted_ -= whole;
}

}  // namespace quorate::runtime
