#include "sql/session/slices.h"

#include <absl/cleanup/cleanup.h>

#include <atomic>

#include "base/mark.h"
#include "base/memory.h"
#include "runtime/fault_points.h"
#include "runtime/memory_wait.h"
#include "runtime/sync.h"
#include "sql/eval/expr_eval.h"
#include "values/types/user_type.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kSlice = std::chrono::milliseconds(1);
// So that the simulator's short statements can pause anywhere.
constexpr int64_t kSimulatedWorkPerLook = 300;

void interrupt_if_cancelled(const runtime::CancelToken& token) {
  if (token.cancelled()) throw Refusal(token.status());
}

void interrupt_if_refused(const MemoryAccount* account) {
  if (account == nullptr) return;
  if (Status room = account->check(0); !room.ok()) throw OutOfMemory(std::move(room));
}

// Work on another thread, and its meter there.
class Computation final : private WorkMeter {
 public:
  Computation(absl::AnyInvocable<void()> work, MemoryAccount* account)
      : account_(account != nullptr ? account->shared_from_this() : nullptr),
        work_(std::move(work)) {}

  void run() {
    if (taken_.exchange(true)) return;
    try {
      const Metered metered(this);
      const Charging charging(account_.get());
      const Interruptible scope;
      const AllocationLimit limit(room_);
      std::exchange(work_, nullptr)();
    } catch (...) {
      thrown = std::current_exception();
    }
  }
  // It is dropped, or ends at its next look.
  void abandon() {
    abandoned_ = true;
    done = nullptr;
    if (!taken_.exchange(true)) work_ = nullptr;
  }

  runtime::Event* done = nullptr;  // of the statement's thread
  std::exception_ptr thrown;

 private:
  int64_t look() override {
    if (abandoned_ && interruptible) throw Refusal(cancelled("nobody waits for the result"));
    if (interruptible) interrupt_if_refused(account_.get());
    return kWorkPerLook;
  }
  void run_apart(absl::AnyInvocable<void()> work) override { work(); }
  void discard(absl::AnyInvocable<void()>) override {}

  const std::shared_ptr<MemoryAccount> account_;
  absl::AnyInvocable<void()> work_;
  const size_t room_ = running_stack().allocation_room;  // of the statement
  std::atomic<bool> taken_{false}, abandoned_{false};
};

}  // namespace

Slices::Slices(runtime::Env& env, std::function<runtime::CancelToken()> cancel)
    : env_(env),
      long_work_(runtime::long_work(env.executor)),
      cancel_(std::move(cancel)),
      work_per_look_(env.faults != nullptr ? kSimulatedWorkPerLook
                                           : static_cast<int64_t>(kWorkPerLook)) {
  rested();
}

bool Slices::step() {
  if (std::exchange(waits_, false) && timed_) since_ = env_.executor->now();
  const Metered metered(this);
  const Charging charging(account_);
  steps_ = true;
  const TypeScope types(types_);
  waits_ = !fiber_.step();
  types_ = TypeScope::current();
  steps_ = false;
  if (waits_ && timed_) used_ += env_.executor->now() - since_;
  return !waits_;
}

bool Slices::is_used_up() {
  left = work_per_look_;
  const runtime::Instant now = env_.executor->now();
  if (!std::exchange(timed_, true)) {
    since_ = now;
    used_ = {};
  }
  return used_ + (now - since_) >= kSlice ||
         runtime::fires(env_.faults, runtime::FaultPoint::kEndSlice);
}

runtime::CancelToken Slices::token() const {
  return interruptible && cancel_ ? cancel_() : runtime::CancelToken();
}

Task<Status> Slices::rest() {
  Status turn;
  if (long_work_ != nullptr) {
    const runtime::CancelToken cancel = token();
    turn = co_await long_work_->next_turn(cancel);
  } else {
    co_await runtime::yield(*env_.executor);
  }
  since_ = env_.executor->now();
  used_ = {};
  co_return turn;
}

// What the statement keeps in variables of the thread is set aside with it.
void Slices::pause(Task<Status> wait) {
  const AllocationLimit::Lifted lifted;
  const CompiledCounts compiled = compiled_so_far();
  const Status waited = fiber_.pause(std::move(wait));
  compiled_so_far() = compiled;
  if (!waited.ok()) interrupt_if_cancelled(token());
}

void Slices::refuse_to_pause() const {
  // kAborted, so that no handler of a routine takes it. The fast path gives up on any error.
  if (!steps_) throw Refusal(aborted("this takes too long to be done in place"));
  throw Refusal(resource_exhausted("out of memory", sqlstate::kOutOfMemory));  // for a stack
}

int64_t Slices::look() {
  if (is_used_up()) {
    if (fiber_.can_pause()) {
      MARK("sql: a statement pauses");
      pause(rest());
    } else if (interruptible) {
      refuse_to_pause();
    }
  }
  interrupt_if_cancelled(token());
  await_memory(0);
  if (interruptible) interrupt_if_refused(account_);
  return work_per_look_;
}

// Commits and rollbacks do not wait here, because they end by freeing memory.
void Slices::await_memory(size_t bytes) {
  if (account_ == nullptr || !interruptible || !account_->must_wait(bytes)) return;
  if (!steps_) refuse_to_pause();
  if (fiber_.can_pause()) pause(runtime::wait_for_memory(*env_.executor, account_, bytes, token()));
}

void Slices::run_apart(absl::AnyInvocable<void()> work) {
  interrupt_if_cancelled(token());
  if (long_work_ == nullptr) return work();
  if (!fiber_.can_pause()) {
    if (interruptible) refuse_to_pause();
    return work();
  }
  const auto job = std::make_shared<Computation>(std::move(work), account_);
  const AllocationLimit::Lifted lifted;
  runtime::Event done(*env_.executor);
  job->done = &done;
  const absl::Cleanup leave = [&job] { job->abandon(); };
  const Status started = long_work_->compute([job] { job->run(); },
                                             [job] {
                                               if (job->done != nullptr) job->done->set();
                                             });
  if (started.ok()) {
    pause(done.wait(token()));
  } else if (interruptible) {
    throw Refusal(started);
  } else {
    job->run();
  }
  if (job->thrown) std::rethrow_exception(std::exchange(job->thrown, nullptr));
}

void Slices::discard(absl::AnyInvocable<void()> owner) {
  if (long_work_ != nullptr) (void)long_work_->compute(std::move(owner), [] {});
}

Task<Status> in_slices(runtime::Env* env, Task<Status> job) {
  Slices slices(*env);
  Task<Status> sliced = slices.run(std::move(job));
  co_return co_await sliced;
}

}  // namespace quorate::sql
