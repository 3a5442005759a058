// Over how many session reactors a node spreads its sessions: 0, 2, 4, 8, ... up to a limit.
//
// More threads cost wakes, and can make a node slower. So a step up is a trial: it is made when
// the sessions' threads are busy and the machine is not, and taken back unless the next window
// finishes more transactions. A step down is tried now and then, since the load changes and a trial
// may have been lucky. A step that was taken back waits twice as long each time.
#pragma once

#include <cstddef>
#include <optional>

#include "runtime/executor.h"

namespace quorate::runtime {

class Placement {
 public:
  struct Window {
    Instant end;
    double rate = 0;  // transactions a second
    size_t clients = 0;
    double store_busy = 0, sessions_busy = 0, idle = 0;  // in cores
  };
  // A thread that works for less of its time has room.
  static constexpr double kRoomy = 0.6;

  explicit Placement(uint32_t limit) : limit_(limit) {}
  uint32_t reactors() const { return reactors_; }
  // Takes a window measured with reactors(). Where that changes: why; else null.
  const char* decide(const Window& window);

 private:
  struct Pause {
    Instant until;
    Duration length{0};
    void lengthen(Instant now, Duration least, Duration most);
  };
  const char* judge(const Window& window);
  void begin_trial(uint32_t reactors, double rate);

  const uint32_t limit_;
  uint32_t reactors_ = 0;
  std::optional<uint32_t> before_trial_;
  double last_rate_ = 0;    // of the window before
  double judged_rate_ = 0;  // before the running trial, or of the last one's winner
  Instant judged_at_;
  Pause up_, down_;
};

}  // namespace quorate::runtime
