#include "backup/backup_job.h"

#include "backup/format/retention.h"
#include "backup/image_writer.h"
#include "backup/own_folder.h"
#include "base/archive.h"
#include "range/route/receipts.h"
#include "txn/protection.h"

namespace quorate::backup {
namespace {

// One call of run() or undo().
class BackupRun {
 public:
  BackupRun(const Context& context, BackupMetrics& metrics, const sql::JobRun& run)
      : context_(context), metrics_(metrics), run_(run), protection_(protection_of(run.claim.id)) {}

  runtime::Task<Status> run() {
    CO_RETURN_IF_ERROR(co_await under_claim(&BackupRun::read_rows));
    if (!decided() && !protected_) {
      co_return failed_precondition(
          "the cluster no longer keeps the history that this backup needs",
          sqlstate::kSnapshotTooOld)
          .with_detail(
              "The job has outlasted quorate.max_protection, or a store was short of space.");
    }
    CO_RETURN_IF_ERROR(co_await open_folder());
    if (!decided()) CO_RETURN_IF_ERROR(co_await add_layer());
    CO_RETURN_IF_ERROR(co_await succeed());
    if (context_.client.planted.orphans_listed_late) co_await remove_late();
    co_return Status();
  }

  // Only once for what lies outside the cluster: the next backup removes what is left.
  runtime::Task<Status> undo() {
    CO_RETURN_IF_ERROR(co_await under_claim(&BackupRun::read_rows));
    Status outside = co_await open_folder();
    if (outside.ok() && decided()) co_return co_await succeed();
    if (outside.ok()) outside = co_await folder_->remove_layer(plan_.layer.id, run_.cancel);
    log_if_left(outside);
    CO_RETURN_IF_ERROR(co_await under_claim(&BackupRun::end));
    if (run_.job.record.error.code() != StatusCode::kCancelled) metrics_.failures.add();
    co_return Status();
  }

 private:
  using Step = runtime::Task<Status> (BackupRun::*)(txn::Transaction*);

  bool decided() const { return destination_.layer == plan_.layer.id; }

  runtime::Task<Status> check_claim_for(Step step, txn::Transaction* txn) {
    CO_RETURN_IF_ERROR(co_await sql::check_job_claim(txn, run_.claim));
    auto work = (this->*step)(txn);
    co_return co_await work;
  }

  // The job is the only writer of its destination's row.
  runtime::Task<Status> under_claim(Step step) {
    const sql::TransactionBody body = [this, step](txn::Transaction* txn) {
      return check_claim_for(step, txn);
    };
    co_return co_await sql::in_transaction(&context_.client, &body, run_.cancel);
  }

  runtime::Task<Status> read_rows(txn::Transaction* txn) {
    CO_RETURN_IF_ERROR(decode(run_.job.record.specification, plan_));
    CO_ASSIGN_OR_RETURN(destination_, co_await read_destination(txn, plan_.url));
    CO_ASSIGN_OR_RETURN(protected_, co_await txn::protection_stands(txn, protection_));
    co_return Status();
  }

  runtime::Task<Status> open_folder() {
    CO_ASSIGN_OR_RETURN(store_, context_.open(plan_.url));
    folder_ = context_.folder(*store_, plan_.key);
    if (destination_.number != 0) {
      CO_ASSIGN_OR_RETURN(manifest_,
                          co_await folder_->decode(destination_.number, destination_.manifest));
    }
    co_return co_await confirm_folder(*folder_, &destination_, run_.cancel);
  }

  runtime::Task<Status> add_layer() {
    co_await remove_expired();
    ImageWriter image(context_, run_, *folder_, plan_.layer, plan_.bytes_per_second);
    CO_ASSIGN_OR_RETURN(plan_.layer.root, co_await image.write());
    CO_ASSIGN_OR_RETURN(const Timestamp recovered,
                        co_await range::last_recovery(&context_.router.system()));
    if (recovered != plan_.recovered)
      co_return failed_precondition("the cluster was recovered during the backup");
    // A copy of the cluster that has won the folder has also removed these objects.
    CO_RETURN_IF_ERROR(co_await confirm_folder(*folder_, &destination_, run_.cancel));
    extend_manifest();
    CO_ASSIGN_OR_RETURN(const Leftovers leftovers,
                        co_await list_leftovers(*folder_, &manifest_, run_.cancel));
    CO_ASSIGN_OR_RETURN(destination_.manifest, co_await folder_->encode(manifest_));
    CO_RETURN_IF_ERROR(co_await under_claim(&BackupRun::decide));
    CO_RETURN_IF_ERROR(co_await confirm_folder(*folder_, &destination_, run_.cancel));
    const Status removed = co_await remove_leftovers(*folder_, leftovers, run_.cancel);
    log_if_left(removed);
    co_return Status();
  }

  // No later manifest can name them again. First, because the store may have no other room.
  runtime::Task<void> remove_expired() {
    Leftovers expired;
    for (const DroppedLayer& layer : manifest_.dropped) expired.layers.push_back(layer.id);
    forget_dropped_layers(manifest_, context_.client.now(),
                          context_.options.grace / std::chrono::microseconds(1));
    expired.layers = unnamed_layers(manifest_, std::move(expired.layers));
    const Status removed = co_await remove_leftovers(*folder_, expired, run_.cancel);
    log_if_left(removed);
  }

  void extend_manifest() {
    // The scan may have met rows of a version that became active after the statement.
    plan_.layer.cluster_version = version_number(context_.cluster.version().gate().version());
    manifest_.cluster = context_.cluster.identity().cluster;
    manifest_.cluster_version = plan_.layer.cluster_version;
    ++manifest_.number;
    manifest_.layers.push_back(plan_.layer);
    if (plan_.retention_micros != 0)
      expire_layers(manifest_, plan_.retention_micros, context_.client.now());
  }

  // safety: manifest-last
  runtime::Task<Status> decide(txn::Transaction* txn) {
    destination_.number = manifest_.number;
    destination_.layer = plan_.layer.id;
    destination_.recovered = plan_.recovered;
    co_return put_destination(txn, destination_);
  }

  runtime::Task<Status> succeed() {
    destination_.listed = summarize(manifest_);
    const LayerSummary& made = destination_.listed.back();
    const sql::BackupOutcome outcome{.kind = kind_name(made.kind),
                                     .as_of = made.as_of,
                                     .rows = made.rows,
                                     .bytes = made.bytes,
                                     .notices = plan_.notices};
    result_ = encode(outcome);
    CO_RETURN_IF_ERROR(co_await under_claim(&BackupRun::end));
    metrics_.backups.add();
    metrics_.note_recovery_point(made.as_of);
    co_return Status();
  }

  runtime::Task<Status> end(txn::Transaction* txn) {
    if (!result_.empty()) {
      CO_RETURN_IF_ERROR(put_destination(txn, destination_));
      CO_RETURN_IF_ERROR(co_await raise_recovery_point(txn, plan_.layer.as_of));
    }
    CO_RETURN_IF_ERROR(co_await txn::release_protection(txn, protection_));
    co_return co_await sql::end_job(txn, run_.claim, result_);
  }

  void log_if_left(const Status& removed) const {
    if (removed.ok()) return;
    context_.env.log.warning("job {}: objects are left for the next backup: {}", run_.claim.id,
                             removed.message());
  }

  // The planted bug: a node that stalls lists what the next job has written.
  runtime::Task<void> remove_late() {
    const runtime::CancelToken never;
    (void)co_await runtime::sleep_for(*context_.env.executor, std::chrono::seconds(5), never);
    const Result<Leftovers> late = co_await list_leftovers(*folder_, &manifest_, never);
    if (late.ok()) (void)co_await remove_leftovers(*folder_, *late, never);
  }

  const Context& context_;
  BackupMetrics& metrics_;
  const sql::JobRun& run_;
  const std::string protection_;
  BackupPlan plan_;
  Destination destination_;
  bool protected_ = false;
  std::unique_ptr<objects::Store> store_;
  std::optional<Folder> folder_;
  Manifest manifest_;
  Bytes result_;  // empty unless it has succeeded
};

}  // namespace

runtime::Task<Status> BackupWorker::run(const sql::JobRun* run) {
  BackupRun backup(context_, metrics_, *run);
  const Status ran = co_await backup.run();
  // Statements may have taken the memory for a moment.
  if (ran.sqlstate() == sqlstate::kOutOfMemory)
    co_return unavailable(ran.message(), ran.sqlstate());
  co_return ran;
}

runtime::Task<Status> BackupWorker::undo(const sql::JobRun* run) {
  BackupRun backup(context_, metrics_, *run);
  co_return co_await backup.undo();
}

}  // namespace quorate::backup
