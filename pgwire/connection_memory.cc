// What a connection does for the memory budget (base/memory_budget.h): it owns its session's
// account, waits before it takes in a long message, and follows the budget's notices.
#include "base/mark.h"
#include "base/memory.h"
#include "base/memory_budget.h"
#include "pgwire/connection.h"
#include "runtime/fault_points.h"
#include "runtime/memory_wait.h"

namespace quorate::pgwire {

using runtime::Task;

namespace {

// Notices may have queued up behind a busy reactor. So a session is ended only if it has really had
// time to follow a refusal.
class RefusalClock {
 public:
  MemoryNotice soften(MemoryNotice notice, runtime::Instant now) {
    constexpr std::chrono::seconds kGrace(1), kForgotten(5);
    if (notice == MemoryNotice::kShed) return notice;
    if (!first_ || now - *first_ > kForgotten) first_ = now;
    return now - *first_ < kGrace ? MemoryNotice::kRefuse : notice;
  }

 private:
  std::optional<runtime::Instant> first_;
};

}  // namespace

void Connection::use_account(std::shared_ptr<MemoryAccount> account) {
  memory_ = std::move(account);
  slices_.charge_to(memory_.get());
  notified_ = std::make_shared<Connection*>(this);
  memory_->listen([executor = env_.executor, notified = std::weak_ptr<Connection*>(notified_),
                   clock = std::make_shared<RefusalClock>()](MemoryNotice notice) {
    executor->post([executor, notified, clock, notice] {
      if (const auto self = notified.lock())
        (*self)->follow(clock->soften(notice, executor->now()));
    });
  });
}

std::shared_ptr<MemoryAccount> Connection::leave_account() {
  if (memory_ != nullptr) memory_->listen(nullptr);
  notified_.reset();
  slices_.charge_to(nullptr);
  return std::move(memory_);
}

Task<Status> Connection::reserve_input(size_t bytes, runtime::CancelToken token) {
  if (memory_ != nullptr && memory_->must_wait(bytes)) {
    Task<Status> waiting = runtime::wait_for_memory(*env_.executor, memory_.get(), bytes, token);
    CO_RETURN_IF_ERROR(co_await waiting);
  }
  const Charging charging(memory_.get());
  co_return within_limits(AllocationLimit::kAnySize, [&] {
    in_.reserve(bytes);
    return Status();
  });
}

// A notice comes as a message, so the session may have gone on to other work.
void Connection::follow(MemoryNotice notice) {
  if (session_ == nullptr) return;
  MemoryBudget& budget = memory_->budget();
  const bool is_idle = waiting_ && !giving_up_ && !ending_;
  const bool is_refused = notice != MemoryNotice::kShed &&
                          (budget.used() > budget.limit() || memory_->simulates_pressure());
  const bool awaits_client = is_idle || writes_since_ || copying_;
  Status refusal;
  if (is_refused && is_idle && session_->transaction_status() == 'T') {
    MARK("pgwire: an idle transaction is refused memory");
    refusal = budget.refusal(memory_->bytes());
  } else if (is_refused && notice == MemoryNotice::kEnd && awaits_client) {
    return end_for_memory(budget.refusal(memory_->bytes()));
  } else if (is_refused && session_->is_running() && !session_->running_token().cancelled()) {
    return session_->cancel(budget.refusal(memory_->bytes()));
  }
  if (!is_idle) return;
  giving_up_ = true;
  scope_.spawn_now(give_up_memory(std::move(refusal)));
}

void Connection::end_for_memory(const Status& refusal) {
  if (terminated_) return;
  env_.log.warning("session {} is closed: {}", session_->activity().pid, refusal.fields().detail);
  ending_ = terminated_ = true;
  shutdown_ = refusal;
  session_->cancel(refusal);
  leave_.cancel(refusal);
}

// Runs beside the wait for the client's next message, which is not taken before this has ended.
Task<void> Connection::give_up_memory(Status refusal) {
  if (in_.empty()) in_.shrink_to_fit();
  if (out_.empty()) out_.shrink_to_fit();
  held_.shrink_to_fit();
  try {
    Task<void> giving_up = slices_.run(session_->give_up_memory(std::move(refusal)));
    co_await giving_up;
  } catch (...) {
    tell_defect();
    ending_ = true;
    leave_.cancel(unavailable("the session has ended", sqlstate::kConnectionFailure));
  }
  memory_->end_turn();
  giving_up_ = false;
  gave_up_.wake_all();
}

// In the simulator, pressure comes and goes between two statements of a session.
void Connection::simulate_pressure() {
  const auto fires = [this] { return env_.faults->fires(runtime::FaultPoint::kMemoryPressure); };
  memory_->simulate_pressure(fires());
  if (!memory_->simulates_pressure() || session_->transaction_status() != 'T') return;
  const MemoryNotice notice = fires() && fires() ? MemoryNotice::kRefuse : MemoryNotice::kShed;
  env_.executor->post([notified = std::weak_ptr<Connection*>(notified_), notice] {
    if (const auto self = notified.lock()) (*self)->follow(notice);
  });
}

}  // namespace quorate::pgwire
