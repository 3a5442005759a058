// How full the active memtable may be while a checkpoint runs. Its free room is handed out in
// proportion to the checkpoint's progress, so that both end together: writers that are faster wait
// often and briefly, and slower ones never.
//
// Fill and progress go from 0 to 1.
#pragma once

#include <algorithm>

#include "runtime/executor.h"

namespace quorate::storage {

class WritePace {
 public:
  void begin(double fill, runtime::Instant now) {
    running_ = true;
    first_fill_ = std::min(fill, 1.0);
    from_ = to_ = share_at(0);
    step_began_ = now;
  }
  // A step begins, at whose end the checkpoint will have come to `progress`.
  void step(double progress, runtime::Instant now) {
    from_ = allowed(now);
    to_ = std::max(to_, share_at(progress));
    if (now > step_began_) step_time_ = (step_time_ + (now - step_began_)) / 2;
    step_began_ = now;
  }
  void end(double fill) {
    running_ = false;
    next_start_ = std::clamp(1 - 2 * (fill - first_fill_), 0.0, kLatestStart);
  }

  bool running() const { return running_; }
  // It approaches the step's share and never reaches it, so it grows however long the step takes.
  double allowed(runtime::Instant now) const {
    const std::chrono::duration<double> elapsed = now - step_began_;
    return from_ + (to_ - from_) * (elapsed / (elapsed + step_time_));
  }
  // The fill at which a checkpoint like the last one must begin, so as to slow nobody.
  double next_start() const { return next_start_; }

 private:
  static constexpr double kGivenAtOnce = 0.2, kLatestStart = 0.8;

  double share_at(double progress) const {
    return first_fill_ + (1 - first_fill_) * (kGivenAtOnce + (1 - kGivenAtOnce) * progress);
  }

  bool running_ = false;
  double first_fill_ = 0, from_ = 0, to_ = 0, next_start_ = 0.6;
  runtime::Instant step_began_;
  runtime::Duration step_time_ = std::chrono::milliseconds(100);  // of the last few; never zero
};

}  // namespace quorate::storage
