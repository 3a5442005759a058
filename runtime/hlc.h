// A node's hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014).
//
// now() never repeats and never goes back. update() carries another's time over, so that what
// happened before a message is below what happens after it. A timestamp that is further ahead of
// our physical clock than `max_offset` is refused (safety: restart-clock): taking it would push
// everyone. Either clock may be the wrong one.
//
// Given a steady clock, physical time advances with that one, and is the wall clock plus the offset
// on which the cluster agrees (base/clock_offsets.h). It follows the wall clock's drift at each
// look(), but not its jumps, so a lease ends when it should and no wrong time is stored. Whoever
// finds out which clock is right (range/cluster/clock_watch.h) is told by on_doubt.
//
// After a restart the owner calls forward() with the durable upper bound that its store kept
// (safety: restart-clock), so that no timestamp is given twice over a crash.
//
// Any reactor of the node may read and raise it: now() is unique and in one order over all of them.
// The members from on_doubt on are the store reactor's.
#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>

#include "base/clock_offsets.h"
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
  // The greatest timestamp that was given out or received.
  Timestamp last() const { return Timestamp(last_.load()); }
  // Raises the clock to `t`, or refuses (kFailedPrecondition) when t is out of bounds.
  Status update(Timestamp t);
  // The same without the check: for times that were checked or made here (own log, own disk).
  void forward(Timestamp t);
  uint64_t physical_micros() const {
    if (steady_ == nullptr) return clock_.wall_micros();
    return static_cast<uint64_t>(steady_micros() + ahead_);
  }
  int64_t max_offset_micros() const { return max_offset_micros_; }

  // --- wall time, in microseconds since 1970
  // The machine's clock, whatever it says.
  uint64_t wall_micros() const { return clock_.wall_micros(); }
  // The same without the jumps that the cluster has not adopted. This is what clients are shown.
  int64_t adopted_wall_micros() const;
  std::shared_ptr<const ClockOffsets> offsets() const { return *offsets_.lock(); }

  // --- may it be gone by? While it is not trusted the node serves no lease.
  bool trusted() const { return trusted_; }
  // Timestamps are right, but most wall clocks have jumped, and may yet come back. Statements wait.
  bool is_on_hold() const { return on_hold_; }
  // Why clients are refused. It is ok while the clock is trusted, and while they wait for it.
  Status standing() const;
  // Why clients are refused, or wait for longer than a round trip.
  Status trouble() const { return verdict_.lock()->why; }
  // Another number: what was read off this clock before may have been wrong by more than the bound.
  // Read it before the time that it is to vouch for.
  uint64_t era() const { return era_; }

  enum class Doubt : uint8_t {
    kJumped,        // the wall clock against the steady one
    kFar,           // a timestamp beyond the bound has come
    kOtherOffsets,  // a peer's offsets() differ
  };
  // Called in the middle of whatever has looked at a time: to be noted, and acted on later.
  std::function<void(Doubt)> on_doubt;
  // Compares the two clocks. Every tenth of a second or so.
  void look();
  enum class Clients : uint8_t { kWait, kAreRefused };
  void distrust(Status why, Clients clients);
  void hold(Status why);
  // The wall clock of the last look() is right. From now on physical time is that plus the offset.
  void trust(int64_t offset_micros);
  // Sets physical time this far ahead of the steady clock, until trust().
  void go_by(int64_t ahead_micros);
  void set_offsets(ClockOffsets offsets);

  int64_t steady_micros() const { return steady_->now().since_start.count() / 1'000; }
  // How far physical time, and the wall clock at the last look(), are ahead of the steady clock.
  int64_t ahead_micros() const { return ahead_; }
  int64_t wall_ahead_micros() const { return wall_ahead_; }
  // By the steady clock, when physical time last leapt forward by more than the bound. What was
  // promised before that has not lasted as long as it seems (safety: leap-keeps-promises).
  static constexpr int64_t kLongAgo = INT64_MIN / 2;
  int64_t leapt_at = kLongAgo;
  bool has_leapt_within(Duration d) const {
    return steady_ != nullptr && steady_micros() - leapt_at < d / std::chrono::microseconds(1);
  }

 private:
  struct Verdict {
    Status why;
    Clients clients = Clients::kWait;
  };
  int64_t read_wall_ahead() const;
  void set_ahead(int64_t micros);

  const Clock& clock_;
  const int64_t max_offset_micros_;
  Executor* const steady_;
  std::atomic<uint64_t> last_{0};  // a packed Timestamp
  // Ahead of the steady clock: physical time, the adopted wall time, and the wall clock.
  std::atomic<int64_t> ahead_{0};
  std::atomic<int64_t> adopted_ahead_{0};
  int64_t wall_ahead_ = 0;
  bool follows_ = true;  // the wall clock, as long as it does not jump
  std::atomic<bool> trusted_{true}, on_hold_{false};
  Guarded<Verdict> verdict_;
  Guarded<std::shared_ptr<const ClockOffsets>> offsets_;
  std::atomic<uint64_t> era_{0};
};

}  // namespace quorate::runtime
