// Holds a node to a share of the processors, without privileges: all its threads are charged for
// their time, and its reactors pause between two turns until that time is earned. So several nodes
// on one machine behave like as many small machines.
#pragma once

#include <mutex>

#include "runtime/executor.h"

namespace quorate::runtime {

Duration cpu_time_of_thread();

// For any thread. A thread is charged to one limit only.
class CpuLimit {
 public:
  // Unused time is kept for this long.
  static constexpr Duration kSavedMax = std::chrono::milliseconds(100);
  // Shorter pauses would cost more than they save.
  static constexpr Duration kPauseMin = std::chrono::milliseconds(1);
  // Long pauses would delay heartbeats. A node that owes more, as after a checkpoint, pauses after
  // each turn until it has paid. Only a long turn has a longer pause, or its debt would grow.
  static constexpr Duration kPauseUsual = std::chrono::milliseconds(50);
  static constexpr Duration kPauseMax = std::chrono::milliseconds(500);
  // What it owes beyond this is forgiven.
  static constexpr Duration kOwedMax = std::chrono::seconds(10);

  explicit CpuLimit(double cores) : cores_(cores) {}

  // Returns how long a reactor pauses now.
  Duration charge(Duration used, Instant now);
  // The same for what the calling thread has used since its last call.
  Duration charge_thread(Instant now);

 private:
  const double cores_;
  std::mutex mutex_;
  Instant earned_at_;  // when all that was charged is earned
};

}  // namespace quorate::runtime
