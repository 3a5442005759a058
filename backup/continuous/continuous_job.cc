#include "backup/continuous/continuous_job.h"

#include "backup/continuous/images.h"
#include "backup/continuous/merger.h"
#include "backup/continuous/window.h"
#include "backup/dropped_tables.h"
#include "sql/settings/server_defaults.h"
#include "txn/history/change_reader.h"
#include "txn/history/protection.h"

namespace quorate::backup {
namespace {

constexpr runtime::Duration kLastLogPatience = std::chrono::seconds(10);

std::set<std::string> layer_ids(const Manifest& manifest) {
  std::set<std::string> ids;
  for (const Layer& layer : manifest.layers) ids.insert(layer.id);
  for (const Log& log : manifest.logs) ids.insert(log.id);
  return ids;
}

// One call of run() or undo(). Only its own task changes the manifest and the destination's row.
class ContinuousRun {
 public:
  ContinuousRun(const Context& context, BackupMetrics& metrics, const sql::JobRun& run)
      : context_(context), metrics_(metrics), run_(run) {}

  runtime::Task<Status> run() {
    CO_RETURN_IF_ERROR(co_await open());
    CO_RETURN_IF_ERROR(co_await check_not_recovered());
    CO_RETURN_IF_ERROR(co_await find_left_out());
    closing_.start(keep_closing(&context_, left_out_, run_.cancel));
    if (next_image().begins_interval) {
      co_await job_.remove_expired();
      CO_RETURN_IF_ERROR(co_await images_.take_first());
      CO_RETURN_IF_ERROR(co_await publish());
      metrics_.backups.add();
    } else if (job_.destination.listed != summarize(job_.manifest) || !answered_) {
      CO_RETURN_IF_ERROR(co_await move_recovery_point());
    } else if (run_.job.progress.setback.sqlstate() == sqlstate::kDiskFull) {
      co_await job_.remove_expired();
    }
    co_return co_await follow();
  }

  runtime::Task<Status> start_over() {
    CO_RETURN_IF_ERROR(co_await open());
    co_return co_await images_.start_over();
  }

  // With every commit that has been acknowledged.
  runtime::Task<Status> save_last_log() {
    const Timestamp last = context_.client.now().add_micros(context_.clock.max_offset_micros());
    CO_RETURN_IF_ERROR(co_await open());
    if (next_image().begins_interval) co_return Status();
    CO_RETURN_IF_ERROR(co_await find_left_out());
    for (Timestamp closable; closable < last;) {
      CO_RETURN_IF_ERROR(
          co_await runtime::sleep_for(executor_, sql::kJobPollInterval, run_.cancel));
      CO_ASSIGN_OR_RETURN(closable, co_await choose_window_end(&context_, run_.cancel));
    }
    logged_ = newest_moment(job_.manifest);
    co_return co_await save_changes(true);
  }

  // Only once for what lies outside the cluster: the next backup removes what is left.
  runtime::Task<Status> undo() {
    CO_RETURN_IF_ERROR(co_await job_.read_rows());
    Status outside = co_await job_.open();
    const bool written = outside.ok() && job_.manifest.number != 0;
    if (outside.ok() && next_image())
      outside = co_await job_.folder().remove_layer(next_image().layer.id, run_.cancel);
    job_.log_if_left(outside);
    job_.destination.next_image = {};
    CO_RETURN_IF_ERROR(co_await job_.commit(&ContinuousRun::end, this, written));
    if (run_.job.record.error.code() != StatusCode::kCancelled) metrics_.failures.add();
    co_return Status();
  }

  // After run() has failed.
  bool goes_on() const { return answered_ && !folder_lost_; }

 private:
  const NextImage& next_image() const { return job_.destination.next_image; }

  runtime::Task<Status> open() {
    CO_RETURN_IF_ERROR(co_await job_.read_rows());
    const Status confirmed = co_await job_.open();
    confirmed_ids_ = layer_ids(job_.manifest);
    co_return note_if_lost(confirmed);
  }

  // A folder that is missing may come back, as when its volume is mounted again.
  Status note_if_lost(Status confirmed) {
    folder_lost_ = confirmed.code() == StatusCode::kAlreadyExists;
    return confirmed;
  }

  // A range that is lost later ends this run, and the next one looks again.
  runtime::Task<Status> find_left_out() {
    const Timestamp from =
        next_image().begins_interval ? next_image().layer.as_of : newest_moment(job_.manifest);
    const Timestamp no_base;
    CO_ASSIGN_OR_RETURN(left_out_, co_await spans_left_out(&context_, from, no_base, run_.cancel));
    co_return Status();
  }

  // While a volume is not mounted, writes to its path succeed but land elsewhere. So nothing is
  // written without the folder's key in sight, and no manifest is decided before its new objects
  // have been seen beside that key.
  runtime::Task<Status> check_mounted() {
    if (!job_.plan.url.starts_with("file:")) co_return Status();
    CO_RETURN_IF_ERROR(co_await job_.folder().check_key(run_.cancel));
    std::vector<Layer> written = job_.manifest.layers;
    for (const Log& log : job_.manifest.logs) {
      // The root of a bundle lists the objects of other logs.
      if (log.empty() || confirmed_ids_.contains(log.id)) continue;
      if (log.parts.empty()) {
        written.push_back({.id = log.id, .root = log.root});
        continue;
      }
      const std::string path = job_.folder().path_of(log.root.name);
      const Result<Bytes> root = co_await job_.folder().store().get(path, 0, 1, run_.cancel);
      CO_RETURN_IF_ERROR(root.status());
    }
    for (const Layer& layer : written) {
      if (confirmed_ids_.contains(layer.id)) continue;
      const auto stock = co_await take_stock(job_.folder(), layer, run_.cancel);
      CO_RETURN_IF_ERROR(stock.status());
    }
    confirmed_ids_ = layer_ids(job_.manifest);
    co_return Status();
  }

  // A recovery may undo commits that the logs have, and bring back versions that they have not.
  runtime::Task<Status> check_not_recovered() {
    CO_ASSIGN_OR_RETURN(const Timestamp recovered, co_await job_.last_recovery());
    if (recovered == (next_image() ? next_image().recovered : job_.destination.recovered))
      co_return Status();
    co_return failed_precondition("the cluster was recovered during the backup",
                                  sqlstate::kSnapshotTooOld);
  }

  runtime::Task<Status> follow() {
    const std::chrono::microseconds period(job_.plan.period_micros);
    logged_ = newest_moment(job_.manifest);
    for (runtime::Instant next_log = executor_.now();;) {
      const runtime::Instant now = executor_.now();
      CO_ASSIGN_OR_RETURN(const bool wanted, co_await is_wanted());
      if (wanted || now >= next_log) {
        next_log = now + period;
        CO_RETURN_IF_ERROR(co_await save_changes(wanted || now >= manifest_due_));
      }
      CO_RETURN_IF_ERROR(co_await images_.tend(merger_.damage()));
      merger_.start_if_due();
      const runtime::Instant next = std::min(next_log, now + context_.options.close_interval);
      CO_RETURN_IF_ERROR(co_await runtime::sleep_until(executor_, next, run_.cancel));
    }
  }

  runtime::Task<Result<bool>> is_wanted() {
    const auto txn = context_.begin_reading(run_.cancel);
    CO_ASSIGN_OR_RETURN(const Timestamp wanted, co_await read_wanted_moment(txn.get()));
    co_return wanted > progress_.recovery_point;
  }

  runtime::Task<Status> save_changes(bool needs_manifest) {
    CO_ASSIGN_OR_RETURN(const Timestamp upto, co_await choose_window_end(&context_, run_.cancel));
    CO_RETURN_IF_ERROR(co_await check_mounted());
    while (logged_ < upto) {
      const Timestamp image = next_image().layer.as_of;
      const Window window{logged_, logged_ < image ? std::min(image, upto) : upto, left_out_};
      CO_ASSIGN_OR_RETURN(Log log,
                          co_await write_window(&context_, job_.folder(), window, run_.cancel));
      needs_manifest |= !log.empty();
      append_log(job_.manifest, std::move(log));
      logged_ = window.upto;
    }
    const bool merged = merger_.apply(), has_image = images_.apply(logged_);
    if (needs_manifest || merged || has_image) CO_RETURN_IF_ERROR(co_await publish());
    if (has_image) metrics_.backups.add();
    co_return Status();
  }

  // safety: manifest-last
  runtime::Task<Status> publish() {
    CO_RETURN_IF_ERROR(co_await check_not_recovered());
    CO_RETURN_IF_ERROR(co_await check_mounted());
    manifest_due_ = executor_.now() + context_.options.idle_period;
    job_.advance_manifest();
    CO_ASSIGN_OR_RETURN(std::optional<Leftovers> leftovers, co_await list_if_due());
    CO_RETURN_IF_ERROR(co_await job_.decide());
    if (context_.client.planted.has<"point_before_manifest">())
      CO_RETURN_IF_ERROR(co_await move_recovery_point());
    const Status confirmed = co_await job_.confirm();
    CO_RETURN_IF_ERROR(note_if_lost(confirmed));
    if (leftovers)
      removing_.start(remove_leftovers(job_.folder(), std::move(*leftovers), run_.cancel));
    co_return co_await move_recovery_point();
  }

  // safety: delete-after-win
  runtime::Task<Result<std::optional<Leftovers>>> list_if_due() {
    std::optional<Leftovers> out;
    if (removing_.done()) job_.log_if_left(removing_.take());
    if (removing_.busy() || job_.manifest.number < next_sweep_) co_return std::move(out);
    next_sweep_ = job_.manifest.number + context_.options.manifests_per_sweep;
    CO_ASSIGN_OR_RETURN(out, co_await list_leftovers(job_.folder(), &job_.manifest, run_.cancel));
    out->objects = images_.take_strays();
    if (!context_.client.planted.has<"running_layer_removed">()) {
      std::erase(out->layers, next_image().layer.id);
      std::erase(out->layers, merger_.unfinished());
    }
    co_return std::move(out);
  }

  runtime::Task<Status> move_recovery_point() {
    const Interval newest = restorable_intervals(job_.manifest).back();
    if (!images_.scans()) {
      // The runner's pauses grow until `done` rises.
      progress_ = {
          .phase = "saving changes", .done = job_.manifest.number, .rows = newest.logs.rows};
    }
    progress_.recovery_point = newest.to;
    CO_RETURN_IF_ERROR(co_await job_.commit(&ContinuousRun::write_recovery_point, this));
    answered_ = true;
    metrics_.note_recovery_point(job_.destination, newest.to);
    co_return Status();
  }

  runtime::Task<Status> write_recovery_point(txn::Transaction* txn) {
    CO_RETURN_IF_ERROR(co_await job_.note_written(txn));
    if (!next_image()) CO_RETURN_IF_ERROR(co_await images_.clear_rows(txn));
    CO_RETURN_IF_ERROR(co_await move_protection(txn));
    // The job may be older than the cluster version that keeps this copy.
    CO_RETURN_IF_ERROR(co_await sql::copy_system_settings(txn, &context_.client));
    if (!answered_) {
      const Bytes result = encode_outcome(job_.plan, job_.manifest);
      CO_RETURN_IF_ERROR(co_await sql::answer_job(txn, run_.claim, result));
    }
    co_return co_await sql::save_job_progress(txn, run_.claim, progress_);
  }

  // One that the cluster has ended begins anew. If a version was collected meanwhile, the next
  // window fails (safety: gc-limit).
  runtime::Task<Status> move_protection(txn::Transaction* txn) {
    const std::string id = protection_of(run_.claim.id);
    CO_ASSIGN_OR_RETURN(const bool moved,
                        co_await txn::advance_protection(txn, id, progress_.recovery_point));
    if (moved && !context_.client.planted.has<"protection_ahead_of_log">()) co_return Status();
    co_return co_await txn::protect(&context_.client, txn, id, context_.client.now());
  }

  runtime::Task<Status> end(bool written, txn::Transaction* txn) {
    if (written) CO_RETURN_IF_ERROR(co_await job_.note_written(txn));
    CO_RETURN_IF_ERROR(co_await images_.clear_rows(txn));
    const Bytes no_result;
    co_return co_await job_.end(no_result, txn);
  }

  const Context& context_;
  BackupMetrics& metrics_;
  const sql::JobRun& run_;
  runtime::Executor& executor_ = *context_.env.executor;
  JobFolder job_{context_, run_};
  sql::JobProgress progress_ = run_.job.progress;
  bool answered_ = !run_.job.record.result.empty();
  bool folder_lost_ = false;
  Timestamp logged_;  // while nothing changes, it is ahead of the manifest that was written
  std::vector<KeySpan> left_out_;
  std::set<std::string> confirmed_ids_;  // of the layers and logs whose objects have been seen
  runtime::Instant manifest_due_;
  uint64_t next_sweep_ = 0;  // a manifest's number
  Images images_{job_, progress_};
  Merger merger_{job_};
  Chore<Status> closing_{context_.env}, removing_{context_.env};
};

// A cancel must end the job also if the store is away, or the job is far behind.
runtime::Task<void> try_last_log(const Context* context, BackupMetrics* metrics,
                                 const sql::JobRun* run) {
  runtime::Executor& executor = *context->env.executor;
  const runtime::Instant end = executor.now() + kLastLogPatience;
  const runtime::CancelToken never;
  ContinuousRun backup(*context, *metrics, *run);
  Chore<Status> saving(context->env);
  saving.start(backup.save_last_log());
  while (!saving.done() && executor.now() < end)
    (void)co_await runtime::sleep_for(executor, sql::kJobPollInterval, never);
  const Status saved = saving.done() ? saving.take() : unavailable("it took too long");
  if (!saved.ok())
    context->env.log.warning("job {}: its last changes are not saved: {}", run->claim.id,
                             saved.message());
}

}  // namespace

runtime::Task<Status> run_continuous_backup(const Context* context, BackupMetrics* metrics,
                                            const sql::JobRun* run) {
  auto backup = std::make_unique<ContinuousRun>(*context, *metrics, *run);
  auto running = runtime::contained(&context->env, "a continuous backup", backup->run());
  Status failure = co_await running;
  if (!backup->goes_on()) co_return failure;
  if (txn::ChangeReader::overtaken(failure)) {
    context->env.log.error("job {}: the backup has a gap until its next image: {}", run->claim.id,
                           failure.message());
    backup = std::make_unique<ContinuousRun>(*context, *metrics, *run);
    const Status planned = co_await backup->start_over();
    if (planned.ok())
      metrics->failures.add();
    else
      failure = planned;
  }
  if (sql::is_passing(failure)) co_return failure;
  co_return unavailable(failure.message(), failure.sqlstate()).with_detail(failure.fields().detail);
}

runtime::Task<Status> undo_continuous_backup(const Context* context, BackupMetrics* metrics,
                                             const sql::JobRun* run) {
  const sql::JobRecord& record = run->job.record;
  if (record.error.code() == StatusCode::kCancelled && !record.result.empty())
    co_await try_last_log(context, metrics, run);
  ContinuousRun backup(*context, *metrics, *run);
  co_return co_await backup.undo();
}

}  // namespace quorate::backup
