// Over how many session reactors a node spreads its sessions: 0, 2, 4, 8, ... up to a limit.
//
// More threads cost wakes, so they come only where a core is free, and go when they wait for a
// processor. Even then they can make a node slower. So each step between two numbers is measured: a
// trial runs on its other side and compares the rates. Trials go up when the sessions' threads are
// busy, and down now and then, since the load changes. A session that has moved plans its statements
// anew, so a trial lasts while its rate is low and rising.
//
// One window is noisy. So a step's gain is averaged over its trials, which follow each other quickly
// at first, and ever more seldom while they agree.
#pragma once

#include <cstddef>
#include <map>
#include <optional>

#include "runtime/executor.h"

namespace quorate::runtime {

class Placement {
 public:
  struct Window {
    Instant end;
    double rate = 0;  // transactions a second
    size_t clients = 0;
    double store_busy = 0, sessions_busy = 0;  // in threads that run or are ready to
    double waiting = 0;                        // the part of both that is only ready
    double free_cores = 0;                     // that the process may use, and nobody does
  };
  // A thread that is busy for less of its time has room.
  static constexpr double kRoomy = 0.4;

  explicit Placement(uint32_t limit) : limit_(limit) {}
  uint32_t reactors() const { return reactors_; }
  // Takes a window measured with reactors(). Where that changes: why; else null.
  const char* decide(const Window& window);

 private:
  struct Step {
    std::optional<double> gain;  // of more threads, as a multiple of what is required
    Duration pause{0};
    Instant next_trial;
    bool pays() const;
    void record(double measured, Instant now);
  };
  bool is_warming_up(const Window& window, double rate_to_stay);
  const char* judge(const Window& window);
  void begin_trial(uint32_t reactors, double rate);

  const uint32_t limit_;
  uint32_t reactors_ = 0;
  std::optional<uint32_t> before_trial_;
  int trial_windows_ = 0;
  double last_rate_ = 0;    // of the window before
  double judged_rate_ = 0;  // before the running trial, or of the last one's winner
  double store_share_ = 0;  // of all work, when sessions were last spread
  bool was_roomy_ = false;
  // Averages over the last windows, since one alone is noisy.
  double free_cores_ = 0, waiting_share_ = 0;
  std::map<uint32_t, Step> steps_;  // for the present load, by their lower number
};

}  // namespace quorate::runtime
