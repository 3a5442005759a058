#include "sql/jobs/periodic.h"

#include "runtime/contain.h"
#include "runtime/sync.h"

namespace quorate::sql {

using runtime::Task;

Task<void> run_periodically(runtime::Env* env, PeriodicWork work) {
  Counter& failures =
      env->metrics->counter("quorate_background_failures_total",
                            "Rounds of background work that failed and will be repeated");
  for (bool waits = !work.at_once;; waits = true) {
    if (waits) {
      runtime::Duration pause = work.interval;
      if (work.jitter.count() > 0)
        pause += runtime::Duration(env->random->below(static_cast<uint64_t>(work.jitter.count())));
      const Status slept = co_await runtime::sleep_for(*env->executor, pause);
      if (!slept.ok()) co_return;
    }
    Task<Status> round = runtime::contained(env, work.name, work.round());
    const Status done = co_await round;
    if (done.ok() && work.until_done) co_return;
    if (done.ok()) continue;
    failures.add();
    env->log.debug("{} failed: {}", work.name, done.message());
  }
}

}  // namespace quorate::sql
