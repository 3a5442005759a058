#include "backup/metrics.h"

#include "backup/destination.h"
#include "runtime/contain.h"

namespace quorate::backup {
namespace {

constexpr runtime::Duration kRecoveryPointPoll = std::chrono::seconds(5);
constexpr runtime::Duration kFirstBackupPoll = std::chrono::minutes(1);

}  // namespace

BackupMetrics::BackupMetrics(const Context& context)
    : backups(context.env.metrics->counter(
          "quorate_backups_total",
          "Backup jobs that succeeded on this node; a continuous backup counts each full image")),
      failures(context.env.metrics->counter("quorate_backup_failures_total",
                                            "Backups that failed or could not start, and gaps in a "
                                            "continuous backup; canceled jobs do not count")),
      check_failures(context.env.metrics->counter("quorate_backup_check_failures_total",
                                                  "CHECK BACKUP jobs that failed")),
      context_(context),
      age_(context.env.metrics->counter(
          "quorate_backup_recovery_point_age_seconds",
          "Age of the cluster's newest backup to any URL; 0 if there is none")),
      scope_(*context.env.executor) {
  scope_.spawn(follow_recovery_point());
}

void BackupMetrics::note_recovery_point(Timestamp time) {
  recovery_point_.forward(time);
  if (!recovery_point_) return;
  const Timestamp now = std::max(context_.client.now(), recovery_point_);
  age_.set((now.micros() - recovery_point_.micros()) / 1'000'000 + 1);
}

// The age also rises while the row can't be read.
runtime::Task<void> BackupMetrics::follow_recovery_point() {
  runtime::Executor& executor = *context_.env.executor;
  const runtime::CancelToken never;
  for (runtime::Instant next_look = executor.now();;) {
    if (recovery_point_ || executor.now() >= next_look) {
      const auto txn = context_.begin_reading(never);
      auto reading = runtime::contained(&context_.env, "reading the recovery point",
                                        read_recovery_point(txn.get()));
      const Result<Timestamp> stored = co_await reading;
      if (stored.ok()) next_look = executor.now() + kFirstBackupPoll;
      note_recovery_point(stored.ok() ? *stored : Timestamp());
    }
    (void)co_await runtime::sleep_for(executor, kRecoveryPointPoll, never);
  }
}

}  // namespace quorate::backup
