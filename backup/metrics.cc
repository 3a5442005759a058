#include "backup/metrics.h"

#include "backup/backup_job.h"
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
      age_(context.env.metrics->counter("quorate_backup_recovery_point_age_seconds",
                                        "Age of the cluster's newest backup, or of the continuous "
                                        "backup that is furthest behind; 0 if there is none")),
      scope_(*context.env.executor) {
  publish();
  scope_.spawn(follow_recovery_points());
}

void BackupMetrics::note_recovery_point(const Destination& destination, Timestamp time) {
  keep_recovery_point(destination, time);
  newest_.forward(time);
  publish();
}

void BackupMetrics::keep_recovery_point(const Destination& destination, Timestamp time) {
  RecoveryPoint& known = recovery_points_[destination.url];
  if (time > known.time) known = {destination.key.name, time};
}

void BackupMetrics::publish() {
  const auto age_of = [this](Timestamp time) -> uint64_t {
    const Timestamp now = std::max(context_.client.now(), time);
    return (now.micros() - time.micros()) / 1'000'000 + 1;
  };
  uint64_t age = newest_ ? age_of(newest_) : 0;
  std::map<std::string, uint64_t> ages;
  for (const auto& [url, point] : recovery_points_) {
    const bool continuous = continuous_.contains(url);
    if (continuous) age = std::max(age, age_of(point.time));
    ages[Metrics::label("folder", point.folder) + "," +
         Metrics::label("continuous", continuous ? "true" : "false")] = age_of(point.time);
  }
  age_.set(age);
  context_.env.metrics->set_series(
      "quorate_backup_destination_age_seconds",
      "Age of the newest backup at each URL, with the labels folder and "
      "continuous",
      ages);
}

runtime::Task<Status> BackupMetrics::read_recovery_points() {
  const runtime::CancelToken never;
  const auto txn = context_.begin_reading(never);
  CO_ASSIGN_OR_RETURN(const Timestamp newest, co_await read_recovery_point(txn.get()));
  if (!newest) co_return Status();
  CO_ASSIGN_OR_RETURN(const auto destinations, co_await read_destinations(txn.get()));
  CO_ASSIGN_OR_RETURN(const auto jobs, co_await sql::unfinished_jobs(txn.get()));
  newest_.forward(newest);
  for (const Destination& destination : destinations) {
    if (!destination.listed.empty()) keep_recovery_point(destination, destination.listed.back().to);
  }
  continuous_.clear();
  for (const sql::JobRecord& job : jobs) {
    if (job.type != sql::JobType::kContinuousBackup) continue;
    BackupPlan plan;
    CO_RETURN_IF_ERROR(decode(job.specification, plan));
    continuous_.insert(plan.url);
  }
  co_return Status();
}

// The ages also rise while the rows can't be read.
runtime::Task<void> BackupMetrics::follow_recovery_points() {
  runtime::Executor& executor = *context_.env.executor;
  const runtime::CancelToken never;
  for (runtime::Instant next_look = executor.now();;) {
    if (newest_ || executor.now() >= next_look) {
      auto reading =
          runtime::contained(&context_.env, "reading the recovery points", read_recovery_points());
      const Status read = co_await reading;
      if (read.ok()) next_look = executor.now() + kFirstBackupPoll;
      publish();
    }
    (void)co_await runtime::sleep_for(executor, kRecoveryPointPoll, never);
  }
}

}  // namespace quorate::backup
