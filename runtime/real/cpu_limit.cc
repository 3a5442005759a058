#include "runtime/real/cpu_limit.h"

#include <algorithm>
#include <ctime>
#include <utility>

namespace quorate::runtime {

Duration cpu_time_of_thread() {
  timespec t{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return std::chrono::seconds(t.tv_sec) + Duration(t.tv_nsec);
}

Duration CpuLimit::charge(Duration used, Instant now) {
  const auto to_earn = std::chrono::duration_cast<Duration>(used / cores_);
  const std::lock_guard lock(mutex_);
  const Duration owed = std::min(std::max(earned_at_ - now, -kSavedMax) + to_earn, kOwedMax);
  earned_at_ = now + owed;
  if (owed < kPauseMin) return Duration::zero();
  return std::min(owed, std::clamp(2 * to_earn, kPauseUsual, kPauseMax));
}

Duration CpuLimit::charge_thread(Instant now) {
  static thread_local Duration charged{0};
  const Duration before = std::exchange(charged, cpu_time_of_thread());
  return charge(charged - before, now);
}

}  // namespace quorate::runtime
