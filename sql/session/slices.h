// Runs the work of one connection, or of one background job, in slices of about a millisecond. It
// is the meter that count_work() looks at (base/work_meter.h).
#pragma once

#include <functional>

#include "base/work_meter.h"
#include "runtime/cancel.h"
#include "runtime/env.h"
#include "runtime/long_work.h"
#include "runtime/pausable.h"

namespace quorate::sql {

class Slices final : private WorkMeter {
 public:
  // `cancel` gives the token of what runs at the moment.
  explicit Slices(runtime::Env& env, std::function<runtime::CancelToken()> cancel = nullptr);

  // One task at a time. It outlives them.
  template <class T>
  runtime::Task<T> run(runtime::Task<T> task) {
    const runtime::Pausable::Run running(&pausable_, &task);
    while (!step()) co_await pausable_.ready();
    co_return task.await_resume();
  }

  // For a fast path that can't pause: where it would have to, it is interrupted.
  template <class Work>
  auto in_place(Work work) {
    const Metered metered(this);
    return work();
  }

  // Between two messages: whether those before have used up the slice. Then await rest().
  bool is_due() { return (left -= kMessageWork) < 0 && is_used_up(); }
  runtime::Task<Status> rest();
  // The thread has been free for others.
  void rested() {
    timed_ = false;
    left = work_per_look_;
  }

 private:
  static constexpr int64_t kMessageWork = 1024;

  int64_t look() override;
  void run_apart(absl::AnyInvocable<void()> work) override;
  void discard(absl::AnyInvocable<void()> owner) override;
  [[noreturn]] void refuse_to_pause() const;
  bool step();
  bool is_used_up();
  runtime::CancelToken token() const;
  void pause(runtime::Task<Status> wait);

  runtime::Env& env_;
  runtime::LongWork* const long_work_;
  const std::function<runtime::CancelToken()> cancel_;
  const int64_t work_per_look_;
  runtime::Pausable pausable_;
  bool steps_ = false;  // else it runs in place
  // The clock starts at the first look, so short statements never read it. Waits don't count.
  bool timed_ = false, waits_ = false;
  runtime::Instant since_;
  runtime::Duration used_{0};  // before `since_`
};

// For a background job.
runtime::Task<Status> in_slices(runtime::Env* env, runtime::Task<Status> job);

}  // namespace quorate::sql
