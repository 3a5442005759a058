// Runs the work of one connection or background job in time slices of about a millisecond, so that
// it cannot monopolize its thread. It is the meter that count_work() checks (base/work_meter.h).
// What the work allocates is charged to its account, which those checks consult too.
#pragma once

#include <functional>

#include "base/memory_account.h"
#include "base/work_meter.h"
#include "runtime/cancel.h"
#include "runtime/env.h"
#include "runtime/fiber.h"
#include "runtime/long_work.h"

namespace quorate::sql {

class TypeCatalog;  // values/types/user_type.h

class Slices final : private WorkMeter {
 public:
  // `cancel` returns the cancellation token of the statement that is currently running.
  explicit Slices(runtime::Env& env, std::function<runtime::CancelToken()> cancel = nullptr);

  // Null, as at first, charges no session. The account must outlive its use here.
  void charge_to(MemoryAccount* account) { account_ = account; }

  // Runs one task at a time. This object must outlive the task.
  template <class T>
  runtime::Task<T> run(runtime::Task<T> task) {
    const runtime::Fiber::Run running(&fiber_, &task);
    while (!step()) co_await fiber_.ready();
    co_return task.await_resume();
  }

  // Runs a fast path that cannot pause. If its time slice runs out, the work is interrupted
  // instead.
  template <class Work>
  auto in_place(Work work) {
    const Metered metered(this);
    const Charging charging(account_);
    return work();
  }

  // Call between two client messages. If it returns true, the earlier messages have used up the
  // slice, and the caller should await rest().
  bool is_due() { return (left -= kMessageWork) < 0 && is_used_up(); }
  runtime::Task<Status> rest();
  // Starts a new slice. Call it after other work has had a chance to run on the thread.
  void rested() {
    timed_ = false;
    left = work_per_look_;
  }

 private:
  static constexpr int64_t kMessageWork = 1024;

  int64_t look() override;
  void run_apart(absl::AnyInvocable<void()> work) override;
  void discard(absl::AnyInvocable<void()> owner) override;
  void await_memory(size_t bytes) override;
  [[noreturn]] void refuse_to_pause() const;
  bool step();
  bool is_used_up();
  runtime::CancelToken token() const;
  void pause(runtime::Task<Status> wait);

  runtime::Env& env_;
  runtime::LongWork* const long_work_;
  const std::function<runtime::CancelToken()> cancel_;
  const int64_t work_per_look_;
  MemoryAccount* account_ = nullptr;
  runtime::Fiber fiber_;
  const TypeCatalog* types_ = nullptr;  // of a TypeScope that is open on a stack that waits
  bool steps_ = false;                  // false inside in_place()
  // Timing starts at the first look(), so short statements never read the clock. Time spent waiting
  // does not count.
  bool timed_ = false, waits_ = false;
  runtime::Instant since_;
  runtime::Duration used_{0};  // before `since_`
};

// Runs a background job in time slices.
runtime::Task<Status> in_slices(runtime::Env* env, runtime::Task<Status> job);

}  // namespace quorate::sql
