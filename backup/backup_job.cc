#include "backup/backup_job.h"

#include "backup/finished_mark.h"
#include "backup/image_writer.h"
#include "backup/job_folder.h"
#include "base/archive.h"
#include "base/feature.h"

namespace quorate::backup {
namespace {

constexpr Feature kFinishedMarks{Version::kFifthRelease, "the mark of a finished backup"};

// One call of run() or undo().
class BackupRun {
 public:
  BackupRun(const Context& context, BackupMetrics& metrics, const sql::JobRun& run)
      : context_(context), metrics_(metrics), run_(run), job_(context, run) {}

  runtime::Task<Status> run() {
    CO_RETURN_IF_ERROR(co_await job_.read_rows());
    const std::string protection = protection_of(run_.claim.id);
    CO_ASSIGN_OR_RETURN(const bool is_protected, co_await job_.is_protected(protection));
    if (!decided() && !is_protected) co_return protection_lost();
    CO_RETURN_IF_ERROR(co_await job_.open());
    if (!decided()) CO_RETURN_IF_ERROR(co_await add_layer());
    CO_RETURN_IF_ERROR(co_await succeed());
    if (context_.client.planted.has<"orphans_listed_late">()) co_await remove_late();
    co_return Status();
  }

  // Only once for what lies outside the cluster: the next backup removes what is left.
  runtime::Task<Status> undo() {
    CO_RETURN_IF_ERROR(co_await job_.read_rows());
    Status outside = co_await job_.open();
    if (outside.ok() && decided()) co_return co_await succeed();
    if (outside.ok())
      outside = co_await job_.folder().remove_layer(job_.plan.layer.id, run_.cancel);
    job_.log_if_left(outside);
    const Bytes no_result;
    CO_RETURN_IF_ERROR(co_await job_.commit(&JobFolder::end, &job_, no_result));
    if (run_.job.record.error.code() != StatusCode::kCancelled) metrics_.failures.add();
    co_return Status();
  }

 private:
  bool decided() const { return job_.destination.layer == job_.plan.layer.id; }

  runtime::Task<Status> add_layer() {
    co_await job_.remove_expired();
    const Folder& folder = job_.folder();
    Layer layer = job_.plan.layer;
    sql::JobProgress progress;
    ImageWriter image(context_, run_, folder, layer, job_.plan.bytes_per_second, progress);
    CO_ASSIGN_OR_RETURN(layer.root, co_await image.write());
    CO_ASSIGN_OR_RETURN(const Timestamp recovered, co_await job_.last_recovery());
    if (recovered != job_.plan.recovered)
      co_return failed_precondition("the cluster was recovered during the backup");
    // A copy of the cluster that has won the folder has also removed these objects.
    CO_RETURN_IF_ERROR(co_await job_.confirm());
    job_.add_image(layer, recovered);
    job_.advance_manifest();
    CO_ASSIGN_OR_RETURN(Leftovers leftovers,
                        co_await list_leftovers(folder, &job_.manifest, run_.cancel));
    CO_ASSIGN_OR_RETURN(leftovers.objects, co_await take_stock(folder, layer, run_.cancel));
    CO_RETURN_IF_ERROR(co_await job_.decide());
    CO_RETURN_IF_ERROR(co_await job_.confirm());
    const Status removed = co_await remove_leftovers(folder, leftovers, run_.cancel);
    job_.log_if_left(removed);
    co_return Status();
  }

  runtime::Task<Status> succeed() {
    // The backup is whole without its mark, also where the store has no room for that.
    if (context_.client.active(kFinishedMarks)) {
      const Status marked =
          co_await mark_finished(job_.folder(), job_.destination.number, run_.cancel);
      job_.log_if_left(marked);
    }
    CO_RETURN_IF_ERROR(co_await job_.commit(&BackupRun::end_with_outcome, this));
    metrics_.backups.add();
    metrics_.note_recovery_point(job_.destination, job_.plan.layer.as_of);
    co_return Status();
  }

  runtime::Task<Status> end_with_outcome(txn::Transaction* txn) {
    CO_RETURN_IF_ERROR(co_await job_.note_written(txn));
    const Bytes result = encode_outcome(job_.plan, job_.manifest);
    co_return co_await job_.end(result, txn);
  }

  // The planted bug: a node that stalls lists what the next job has written.
  runtime::Task<void> remove_late() {
    const runtime::CancelToken never;
    (void)co_await runtime::sleep_for(*context_.env.executor, std::chrono::seconds(5), never);
    const Result<Leftovers> late = co_await list_leftovers(job_.folder(), &job_.manifest, never);
    if (late.ok()) (void)co_await remove_leftovers(job_.folder(), *late, never);
  }

  const Context& context_;
  BackupMetrics& metrics_;
  const sql::JobRun& run_;
  JobFolder job_;
};

}  // namespace

Bytes encode_outcome(const BackupPlan& plan, const Manifest& manifest) {
  const Layer& made = manifest.layers.back();
  return encode(
      sql::BackupOutcome{.kind = kind_name(made.kind, plan.period_micros != 0),
                         .as_of = ClockOffsets(manifest.clock_offsets).to_wall(made.as_of),
                         .rows = made.root.totals.rows,
                         .bytes = made.stored_bytes(),
                         .notices = plan.notices});
}

runtime::Task<Status> run_backup(const Context* context, BackupMetrics* metrics,
                                 const sql::JobRun* run) {
  BackupRun backup(*context, *metrics, *run);
  co_return co_await backup.run();
}

runtime::Task<Status> undo_backup(const Context* context, BackupMetrics* metrics,
                                  const sql::JobRun* run) {
  BackupRun backup(*context, *metrics, *run);
  co_return co_await backup.undo();
}

}  // namespace quorate::backup
