#include "backup/restore/restore_at_start.h"

#include "backup/restore/restore.h"

namespace quorate::backup {

using runtime::Task;

namespace {

constexpr auto kRestoreLookPause = std::chrono::milliseconds(500);
constexpr auto kRestoreReportInterval = std::chrono::seconds(10);
// The other nodes need this one to join, and to learn of the failure.
constexpr auto kStayAfterFailure = std::chrono::seconds(3);
constexpr int kRestoreStartsMax = 10;
// The role of the flag's job. It tells that job from one of RESTORE CLUSTER, which an operator must be
// able to resume or cancel.
constexpr sql::Oid kStartedByNoRole = 0;

class FirstRestore {
 public:
  FirstRestore(const Context& context, sql::JobRunner& jobs, runtime::CancelToken cancel)
      : context_(context), jobs_(jobs), cancel_(std::move(cancel)) {}

  Task<Status> run(const sql::RestoreRequest* request, bool may_start) {
    for (int tries = 1;; ++tries) {
      CO_RETURN_IF_ERROR(co_await look());
      if (is_due() && may_start) {
        const Status s = co_await start(request);
        // The job of another node may have failed since. This one's will tell why.
        const bool passes = sql::is_passing(s) || s.sqlstate() == sqlstate::kObjectInUse;
        if (!s.ok() && (!passes || tries >= kRestoreStartsMax)) co_return s;
        if (!s.ok()) context_.env.log.warning("cannot start the restore yet: {}", s.message());
      }
      if (restored_) co_return Status();
      Task<Status> waiting = job_ != 0 ? follow() : pause(kRestoreLookPause);
      CO_RETURN_IF_ERROR(co_await waiting);
    }
  }

 private:
  bool is_due() const { return !restored_ && job_ == 0; }

  // Succeeds also if another node was faster.
  Task<Status> start(const sql::RestoreRequest* request) {
    sql::RestoreRequest own = *request;
    own.role = kStartedByNoRole;
    const Result<uint64_t> id =
        co_await start_restore_job(&context_, own, cancel_, /*only_first=*/true);
    jobs_.wake();
    if (id.ok())
      job_ = *id;
    else
      CO_RETURN_IF_ERROR(co_await look());
    co_return is_due() ? id.status() : Status();
  }

  Task<Status> pause(runtime::Duration time) const {
    return runtime::sleep_for(*context_.env.executor, time, cancel_);
  }

  // Waits for a quorum without a limit, as the rest of a node's start does.
  Task<Status> look() {
    const sql::TransactionBody body = std::bind_front(&FirstRestore::read_state, this);
    for (;;) {
      const Status read = co_await sql::in_transaction(&context_.client, &body, cancel_);
      if (!sql::is_passing(read)) co_return read;
      CO_RETURN_IF_ERROR(co_await pause(kRestoreLookPause));
    }
  }

  Task<Status> read_state(txn::Transaction* txn) {
    CO_ASSIGN_OR_RETURN(job_, co_await unfinished_restore(txn));
    CO_ASSIGN_OR_RETURN(const auto row,
                        co_await sql::catalog_store::read_head(txn, txn::LockMode::kNone));
    restored_ = row.head.restored;
    co_return co_await context_.catalog.catch_up(cancel_, txn->read_timestamp());
  }

  Task<Status> follow() {
    context_.env.log.info("clients are refused until restore job {} is done", job_);
    for (;;) {
      const runtime::Instant until = context_.env.executor->now() + kRestoreReportInterval;
      const Result<sql::StoredJob> job = co_await jobs_.wait(job_, until, cancel_);
      CO_RETURN_IF_ERROR(cancel_.status());
      if (!job.ok() && !sql::is_passing(job.status())) co_return job.status();
      if (!job.ok()) continue;
      if (job->record.state == sql::JobState::kSucceeded) co_return report(job->record);
      if (job->record.has_ended()) co_return job->record.error;
      const Status& setback = job->progress.setback;
      context_.env.log.info(
          "restore: {:.0f} % done{}", 100 * job->fraction().value_or(0),
          setback.ok() ? "" : fmt::format("; trying again: {:?}", setback.message()));
    }
  }

  Status report(const sql::JobRecord& job) const {
    sql::BackupOutcome outcome;
    RETURN_IF_ERROR(decode(job.result, outcome));
    context_.env.log.info("restored the backup of {} from {}", image_time_text(outcome.as_of),
                          job.description);
    for (const std::string& notice : outcome.notices)
      context_.env.log.warning("restore: {}", notice);
    return {};
  }

  const Context& context_;
  sql::JobRunner& jobs_;
  const runtime::CancelToken cancel_;
  bool restored_ = false;
  uint64_t job_ = 0;
};

}  // namespace

Task<Status> restore_at_start(const Context* context, sql::JobRunner* jobs,
                              const sql::RestoreRequest* request, bool may_start,
                              runtime::CancelToken cancel) {
  FirstRestore restore(*context, *jobs, cancel);
  const Status done = co_await restore.run(request, may_start);
  if (done.ok() || cancel.cancelled()) co_return done;
  (void)co_await runtime::sleep_for(*context->env.executor, kStayAfterFailure, cancel);
  // A cancelled job too is a failure of the node's start.
  std::string message = "--restore-from: " + done.message();
  if (!done.fields().detail.empty()) message += ". " + done.fields().detail;
  co_return failed_precondition(std::move(message), done.sqlstate()).with_hint(done.fields().hint);
}

Task<Result<std::string>> awaited_restore(const Context* context, bool announced,
                                          runtime::CancelToken cancel) {
  // The jobs come first: a job that succeeds meanwhile has changed the head by then.
  CO_ASSIGN_OR_RETURN(const std::vector<sql::StoredJob> jobs,
                      co_await sql::recent_jobs(&context->client, cancel));
  const auto txn = context->begin_reading(cancel);
  CO_ASSIGN_OR_RETURN(const auto row,
                      co_await sql::catalog_store::read_head(txn.get(), txn::LockMode::kNone));
  CO_RETURN_IF_ERROR(co_await context->catalog.catch_up(cancel, txn->read_timestamp()));
  if (row.head.restored) co_return std::string();
  const sql::JobRecord* last = nullptr;
  for (const sql::StoredJob& job : jobs)
    if (job.record.type == sql::JobType::kRestore) last = &job.record;
  if (last != nullptr && last->role != kStartedByNoRole) co_return std::string();
  if (last != nullptr && !last->has_ended())
    co_return fmt::format("restore job {} is done", last->id);
  if (!check_no_user_objects(*context->catalog.newest()).ok()) co_return std::string();
  if (last != nullptr) {
    co_return fmt::format(
        "a node with --restore-from repeats restore job {}, which has failed: {:?}", last->id,
        last->error.message());
  }
  co_return std::string(announced ? "the nodes with --restore-from have restored the backup" : "");
}

Task<Status> check_restore_at_start(const Context* context) {
  const runtime::CancelToken never;
  const auto txn = context->begin_reading(never);
  CO_ASSIGN_OR_RETURN(const uint64_t job, co_await unfinished_restore(txn.get()));
  CO_ASSIGN_OR_RETURN(const auto row,
                      co_await sql::catalog_store::read_head(txn.get(), txn::LockMode::kNone));
  if (job != 0 || row.head.restored) co_return Status();
  CO_ASSIGN_OR_RETURN(const sql::CatalogData catalog,
                      co_await context->catalog.load(txn.get(), row));
  const Status empty = check_no_user_objects(catalog);
  if (empty.ok()) co_return Status();
  co_return failed_precondition("--restore-from: " + empty.message())
      .with_hint(
          "This node has not joined. Give --join the addresses of a new cluster, or leave "
          "--restore-from out to add the node to this one.");
}

}  // namespace quorate::backup
