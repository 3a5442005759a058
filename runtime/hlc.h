// A node's hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014).
//
// now() never repeats and never goes back. update() carries another's time over, so that what
// happened before a message is below what happens after it. A timestamp that is further ahead of
// our physical clock than `max_offset` is refused (safety: restart-clock): taking it would push
// everyone. Either clock may be the wrong one.
//
// Given a steady clock, physical time is that one, set by the wall clock at each look(). A wall
// clock that jumps is not followed before trust() (docs/decisions/0016): the time in use stays what
// it was, so a lease ends when it should, and nobody hears of an hour that never was. Whoever finds
// out which clock is right (range/cluster/clock_watch.h) is told by on_doubt.
//
// After a restart the owner calls forward() with the durable upper bound that its store kept
// (safety: restart-clock), so that no timestamp is given twice over a crash.
//
// Any reactor of the node may read and raise it: now() is unique and in one order over all of them.
// look(), trust(), distrust(), go_by() and on_doubt are the store reactor's.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>

#include "base/shared.h"
#include "base/status.h"
#include "base/timestamp.h"
#include "runtime/clock.h"
#include "runtime/executor.h"

namespace quorate::runtime {

// Stops at 1970.
inline Timestamp earlier_by(Timestamp time, Duration d) {
  const int64_t micros = d / std::chrono::microseconds(1);
  return time.add_micros(-std::min(micros, static_cast<int64_t>(time.micros())));
}

class Hlc {
 public:
  // Without `steady` physical time is the wall clock, wherever it goes.
  Hlc(const Clock& clock, int64_t max_offset_micros, Executor* steady = nullptr);

  Timestamp now();
  // The time now() would exceed, without taking it.
  Timestamp peek() const;
  // Raises the clock to `t`, or refuses (kFailedPrecondition) when t is out of bounds.
  Status update(Timestamp t);
  // The same without the check: for times that were checked or made here (own log, own disk).
  void forward(Timestamp t);
  uint64_t physical_micros() const {
    if (steady_ == nullptr) return clock_.wall_micros();
    return static_cast<uint64_t>(steady_micros() + ahead_);
  }
  int64_t max_offset_micros() const { return max_offset_micros_; }

  // --- may it be gone by? While it is in doubt the node serves no lease, and reads wait.
  enum class Doubt : uint8_t {
    kJumped,  // the wall clock against the steady one
    kFar,     // a timestamp beyond the bound has come
  };
  // Called in the middle of whatever has looked at a time: to be noted, and acted on later.
  std::function<void(Doubt)> on_doubt;
  // Compares the two clocks. Every tenth of a second or so.
  void look();
  bool trusted() const { return trusted_; }
  // What clients are told; ok while trusted, and while nothing is known yet.
  Status standing() const { return *standing_.lock(); }
  void distrust(Status why);
  // The wall clock is right: from now on it is followed.
  void trust();
  // It is not, and the time of most other nodes is this far ahead of the steady clock: taken where
  // the time in use is beyond the bound of it.
  void go_by(int64_t ahead_micros);
  // Another number: what was read off this clock before may have been wrong by more than the bound.
  // Read it before the time that it is to vouch for.
  uint64_t era() const { return era_; }

  int64_t steady_micros() const { return steady_->now().since_start.count() / 1'000; }
  uint64_t wall_micros() const { return clock_.wall_micros(); }
  int64_t wall_ahead_micros() const;  // of the steady clock

 private:
  void set_ahead(int64_t micros);

  const Clock& clock_;
  const int64_t max_offset_micros_;
  Executor* const steady_;
  std::atomic<uint64_t> last_{0};  // a packed Timestamp
  // Ahead of the steady clock: the time in use, and the wall clock when last looked at.
  std::atomic<int64_t> ahead_{0};
  int64_t wall_ahead_ = 0;
  bool follows_ = true;  // the wall clock, as long as it does not jump
  std::atomic<bool> trusted_{true};
  Guarded<Status> standing_;
  std::atomic<uint64_t> era_{0};
};

}  // namespace quorate::runtime
