// A time limit as a token.
#pragma once

#include "runtime/cancel.h"

namespace quorate::runtime {

// Its token is cancelled with `reason` when the time is over, or with `outer`, while it lives.
class Alarm {
 public:
  Alarm(Executor& executor, Duration limit, Status reason, CancelToken outer = {})
      : executor_(executor),
        outer_(std::move(outer)),
        timer_(executor.schedule_after(limit, [this, reason] { source_.cancel(reason); })) {
    if (outer_.cancelled()) follow(this);
    (void)hook_.hook(outer_, follow, this);
  }
  ~Alarm() { executor_.cancel_timer(timer_); }
  Alarm(const Alarm&) = delete;
  CancelToken token() const { return source_.token(); }

 private:
  static void follow(void* self) {
    auto* alarm = static_cast<Alarm*>(self);
    alarm->source_.cancel(alarm->outer_.status());
  }

  Executor& executor_;
  const CancelToken outer_;
  CancelSource source_;
  CancelHook hook_;
  const TimerId timer_;
};

}  // namespace quorate::runtime
