#include "backup/service.h"

#include "backup/attach/attach.h"
#include "backup/backup_job.h"
#include "backup/check_job.h"
#include "backup/continuous/continuous_job.h"
#include "backup/listing.h"
#include "backup/probe.h"
#include "backup/restore/database_copy.h"
#include "backup/restore/restore.h"
#include "backup/saved_rows.h"
#include "runtime/contain.h"

namespace quorate::backup {

struct Service::Workers {
  explicit Workers(const Context& context)
      : metrics(context),
        backup(context, metrics, run_backup, undo_backup),
        continuous(context, metrics, run_continuous_backup, undo_continuous_backup),
        check(context, metrics, run_check, undo_check),
        restore(make_restore_worker(context)) {}

  BackupMetrics metrics;
  Worker<BackupPlan> backup, continuous;
  Worker<CheckPlan> check;
  const std::unique_ptr<sql::JobWorker> restore;
};

Service::Service(Context context, sql::JobRunner& jobs)
    : context_(std::move(context)), jobs_(jobs), workers_(std::make_unique<Workers>(context_)) {
  jobs.add(sql::JobType::kBackup, &workers_->backup);
  jobs.add(sql::JobType::kContinuousBackup, &workers_->continuous);
  jobs.add(sql::JobType::kCheckBackup, &workers_->check);
  jobs.add(sql::JobType::kRestore, workers_->restore.get());
  serve_probes(&context_);
}

Service::~Service() = default;

// Also after an error, which may be a commit of unknown outcome.
runtime::Task<Result<uint64_t>> Service::wake_after(runtime::Task<Result<uint64_t>> creation) {
  auto creating = runtime::contained(&context_.env, "creating a job", std::move(creation));
  const Result<uint64_t> job = co_await creating;
  jobs_.wake();
  co_return job;
}

runtime::Task<Result<uint64_t>> Service::start_backup(sql::BackupRequest request,
                                                      runtime::CancelToken cancel) {
  auto starting = wake_after(create_backup_job(&context_, std::move(request), cancel));
  const Result<uint64_t> job = co_await starting;
  if (!job.ok() && !cancel.cancelled()) {
    workers_->metrics.failures.add();
    context_.env.log.warning("a backup could not start: {}", job.status().message());
  }
  co_return job;
}

runtime::Task<Result<uint64_t>> Service::start_check(sql::CheckBackupRequest request,
                                                     runtime::CancelToken cancel) {
  return wake_after(create_check_job(&context_, std::move(request), std::move(cancel)));
}

runtime::Task<Result<uint64_t>> Service::start_restore(sql::RestoreRequest request,
                                                       runtime::CancelToken cancel) {
  return wake_after(start_restore_job(&context_, std::move(request), std::move(cancel)));
}

runtime::Task<Result<sql::AttachOutcome>> Service::attach(sql::AttachRequest request,
                                                          runtime::CancelToken cancel) {
  return runtime::contained(&context_.env, "ATTACH BACKUP",
                            attach_backup(&context_, std::move(request), std::move(cancel)));
}

runtime::Task<Result<sql::OpenedBackup>> Service::open(sql::BackupLocation location,
                                                       std::optional<Timestamp> as_of,
                                                       runtime::CancelToken cancel) {
  return runtime::contained(
      &context_.env, "RESTORE ROWS",
      open_saved_rows(&context_, std::move(location), as_of, std::move(cancel)));
}

runtime::Task<Result<sql::SavedChunk>> Service::read(Bytes address, KeySpan span,
                                                     runtime::CancelToken cancel) {
  return runtime::contained(
      &context_.env, "RESTORE ROWS",
      read_saved_rows(&context_, std::move(address), std::move(span), std::move(cancel)));
}

runtime::Task<Result<std::vector<std::string>>> Service::copy_database(
    sql::CopyDatabaseRequest request, runtime::CancelToken cancel) {
  return runtime::contained(&context_.env, "CREATE DATABASE",
                            copy_live_database(&context_, std::move(request), std::move(cancel)));
}

runtime::Task<Result<ListedBackups>> Service::list(std::optional<sql::BackupLocation> location,
                                                   runtime::CancelToken cancel) {
  auto listing = location ? list_backups_in(&context_, std::move(*location), std::move(cancel))
                          : list_own_backups(&context_, std::move(cancel));
  return runtime::contained(&context_.env, "SHOW BACKUPS", std::move(listing));
}

}  // namespace quorate::backup
