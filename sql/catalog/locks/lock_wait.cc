#include "sql/catalog/locks/lock_wait.h"

#include "base/conflicts.h"
#include "base/mark.h"
#include "base/sqlstate.h"

namespace quorate::sql::locks {

using runtime::Task;
using std::chrono::milliseconds;

namespace {
constexpr runtime::Duration kLookMin = milliseconds(1), kLookMax = milliseconds(50);
// Each search asks all nodes.
constexpr int64_t kCycleIntervalMinMs = 100;
// A request must give way in time for those behind it, whatever its own deadlock_timeout.
constexpr int64_t kCycleIntervalMaxMs = 1000;
}  // namespace

// Not kAborted: running the statement again would release nothing.
Status table_deadlock() {
  return failed_precondition("deadlock detected", sqlstate::kDeadlockDetected)
      .with_detail(
          "The holder of the table's lock waits for a lock of this session, directly or through "
          "others.");
}

LockWait::LockWait(runtime::Executor& executor, const WaitOptions& options)
    : executor_(executor), options_(options), began_(executor.now()), scope_(executor) {
  scope_.spawn_now(stop_after(runtime::Instant::never()));
}

Task<void> LockWait::stop_after(runtime::Instant when) {
  runtime::WaitList nobody(executor_);
  (void)co_await nobody.wait(options_.cancel, when);
  stop_.cancel(options_.cancel.cancelled()
                   ? options_.cancel.status()
                   : deadline_exceeded("canceling statement due to lock timeout",
                                       sqlstate::kLockNotAvailable));
}

Status LockWait::blocked_on(Oid table) {
  if (options_.nowait) return lock_not_available("relation \"" + options_.table_name(table) + "\"");
  if (std::exchange(blocked_, true)) return check();
  if (options_.timeout_ms > 0) scope_.spawn(stop_after(began_ + milliseconds(options_.timeout_ms)));
  if (options_.find_cycle) scope_.spawn(watch_for_cycles());
  return check();
}

runtime::Instant LockWait::next_look() const {
  const runtime::Instant now = executor_.now();
  return now + std::clamp<runtime::Duration>((now - began_) / 8, kLookMin, kLookMax);
}

Task<void> LockWait::watch_for_cycles() {
  const milliseconds interval(
      std::clamp(options_.deadlock_timeout_ms, kCycleIntervalMinMs, kCycleIntervalMaxMs));
  const runtime::Instant patience = began_ + milliseconds(options_.deadlock_timeout_ms);
  for (;;) {
    (void)co_await runtime::sleep_for(executor_, interval);
    Task<Cycle> search = options_.find_cycle();
    const Cycle cycle = co_await search;
    const bool is_victim = cycle == Cycle::kDeadlock && executor_.now() >= patience;
    MARK_IF(is_victim, "sql: a deadlock passes through a table lock");
    if (is_victim) stop_.cancel(table_deadlock());
    gives_way_ = cycle == Cycle::kQueueOrder;
  }
}

}  // namespace quorate::sql::locks
