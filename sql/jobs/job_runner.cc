#include "sql/jobs/job_runner.h"

#include <map>

#include "runtime/until_cancelled.h"

namespace quorate::sql {

using runtime::CancelToken;
using runtime::Task;

namespace {

// While there is a job: for its owner, its claim, and the end of its pause.
constexpr runtime::Duration kJobLookInterval = std::chrono::milliseconds(500);
constexpr runtime::Duration kFirstJobRetryPause = std::chrono::milliseconds(50);
// However long they took, fewer failures in a row don't end a job.
constexpr uint32_t kJobFailuresLeast = 3;
// A node that cannot reach what a job needs asks again after the first time. If the job's node is
// gone and no other takes the job, it does so after the second, so that the job shows the error.
constexpr runtime::Duration kJobAccessPause = std::chrono::seconds(2);
constexpr runtime::Duration kJobLeftToOthers = std::chrono::seconds(10);
constexpr runtime::Duration kJobCountInterval = std::chrono::seconds(5);

// The passing errors since a job last got further.
class Setbacks {
 public:
  void add(const JobProgress& progress, runtime::Instant now) {
    const auto [most, is_new] = most_done_.try_emplace(progress.phase, progress.done);
    if (is_new || progress.done > most->second) {
      most->second = progress.done;
      since_ = now;
      count_ = 0;
    }
    ++count_;
  }
  bool began_before(runtime::Instant now, runtime::Duration patience) const {
    return count_ >= kJobFailuresLeast && now - since_ >= patience;
  }
  runtime::Duration pause() const { return kFirstJobRetryPause * (1 << std::min(count_, 16u)); }

 private:
  std::map<std::string, uint64_t> most_done_;  // by phase
  runtime::Instant since_;
  uint32_t count_ = 0;
};

// A job that a task of this node looks after.
struct DrivenJob {
  StoredJob last;  // as claimed, with the progress that was read since
  bool working = false;
  Setbacks setbacks;
};

using JobChange = std::function<void(StoredJob&)>;

Task<Status> change_job_in(JobClaim claim, const JobChange* change, StoredJob* out,
                           txn::Transaction* txn) {
  CO_ASSIGN_OR_RETURN(*out, co_await claimed_job(txn, claim));
  (*change)(*out);
  co_return put_job(txn, *out);
}

Task<Status> end_job_unless_ended(JobClaim claim, txn::Transaction* txn) {
  CO_ASSIGN_OR_RETURN(const auto record, co_await find_unfinished_job(txn, claim.id));
  const Bytes no_result;
  if (record) co_return co_await end_job(txn, claim, no_result);
  co_return Status();
}

Task<Result<StoredJob>> read_stored_job(txn::Client* client, uint64_t id, CancelToken cancel) {
  const auto txn = begin_reading_jobs(client, cancel);
  CO_ASSIGN_OR_RETURN(auto job, co_await find_job(txn.get(), id));
  if (!job) co_return no_such_job(id);
  co_return std::move(*job);
}

Status job_given_up(const Status& last) {
  // The job has failed for certain, whatever became of its last commit.
  const SqlState state =
      last.code() == StatusCode::kUnavailable ? last.sqlstate() : sqlstate::kCannotConnectNow;
  return failed_precondition("the job made no progress for too long: " + last.message(), state)
      .with_detail(last.fields().detail);
}

// The job table as one kind of job. Its calls are for jobs in `driven`.
class StoredJobs final : public JobKind {
 public:
  StoredJobs(txn::Client& client, runtime::Duration patience, std::map<uint64_t, DrivenJob>& driven)
      : client_(client), env_(client.env()), patience_(patience), driven_(driven) {}

  std::map<JobType, JobWorker*> workers;

  Task<Status> check_access(const JobRecord* record) const {
    return runtime::contained(&env_, "a job", workers.at(record->type)->check_access(record));
  }

  Task<Result<std::vector<Job>>> list(CatalogManager*) const override {
    std::vector<Job> jobs;
    const auto txn = begin_reading_jobs(&client_, {});
    CO_ASSIGN_OR_RETURN(const auto records, co_await unfinished_jobs(txn.get()));
    for (const JobRecord& record : records)
      if (workers.contains(record.type)) jobs.push_back(record.as_job());
    co_return std::move(jobs);
  }

  Task<Result<std::optional<Job>>> find(txn::Transaction* txn, uint64_t id) const override {
    CO_ASSIGN_OR_RETURN(const auto record, co_await find_unfinished_job(txn, id));
    std::optional<Job> job;
    if (record) job = record->as_job();
    co_return std::move(job);
  }

  Task<Status> claim(CatalogManager* manager, Job* job) const override {
    DrivenJob* driven = &driven_.at(job->id);
    CO_RETURN_IF_ERROR(decode(job->record, driven->last.record));
    const JobChange take = [this, manager](StoredJob& stored) {
      JobRecord& r = stored.record;
      r.takeovers += r.node != manager->node() || std::max(r.started, r.claimed) < manager->began();
      r.node = manager->node();
      ++r.claim;
      r.claimed = client_.now();
      r.done_when_claimed = stored.progress.done;
    };
    CO_RETURN_IF_ERROR(co_await change(driven, &take));
    if (driven->last.record.takeovers != job->claims)
      env_.log.info("taking over job {}{}", job->id,
                    job->node ? fmt::format(" from node {}", job->node.value) : "");
    *job = driven->last.record.as_job();
    co_return Status();
  }

  Task<Status> run(CatalogManager*, const Job* job, CancelToken cancel) const override {
    DrivenJob* driven = &driven_.at(job->id);
    const Status failure = co_await work(driven, cancel);
    if (cancel.cancelled() || !is_passing(failure)) co_return failure;
    CO_RETURN_IF_ERROR(co_await note_setback(driven, failure));
    if (!driven->last.record.result.empty()) {  // it has no end
      co_await release_if_without_access(driven, cancel);
      co_return failure;
    }
    co_return driven->setbacks.began_before(env_.executor->now(), patience_) ? job_given_up(failure)
                                                                             : failure;
  }

  Task<Status> undo(CatalogManager*, const Job* job, Status reason) const override {
    DrivenJob* driven = &driven_.at(job->id);
    if (!job->abandoned) {
      // The new claim stops commits of run() that are still under way.
      const JobChange give_up = [&reason](StoredJob& stored) {
        stored.record.state = JobState::kUndoing;
        stored.record.error = reason;
        ++stored.record.claim;
        stored.progress.setback = Status();
      };
      CO_RETURN_IF_ERROR(co_await change(driven, &give_up));
      driven->setbacks = {};
      if (reason.code() != StatusCode::kCancelled) failures_.add();
      env_.log.warning("undoing job {} ({}): SQLSTATE {}: {:?}", job->id,
                       job_command(driven->last.record.type), reason.sqlstate().view(),
                       reason.message());
    }
    const CancelToken never;
    const Status failure = co_await work(driven, never);
    if (!failure.ok()) CO_RETURN_IF_ERROR(co_await note_setback(driven, failure));
    co_return failure;
  }

 private:
  JobClaim claim_of(const DrivenJob& driven) const {
    return {&client_, driven.last.record.id, driven.last.record.claim};
  }

  Task<Status> change(DrivenJob* driven, const JobChange* how) const {
    StoredJob changed;
    const TransactionBody body = std::bind_front(change_job_in, claim_of(*driven), how, &changed);
    const CancelToken never;
    CO_RETURN_IF_ERROR(co_await in_transaction(&client_, &body, never));
    driven->last = std::move(changed);
    co_return Status();
  }

  Task<Status> note_setback(DrivenJob* driven, Status failure) const {
    const JobChange note = [&failure](StoredJob& stored) { stored.progress.setback = failure; };
    const Status noted = co_await change(driven, &note);
    if (!noted.ok()) co_return failure;
    driven->setbacks.add(driven->last.progress, env_.executor->now());
    env_.log.info("job {} is held up: SQLSTATE {}: {:?}", driven->last.record.id,
                  failure.sqlstate().view(), failure.message());
    co_return Status();
  }

  // A job without a node is taken by the first one that has access, which may be this one again.
  Task<void> release_if_without_access(DrivenJob* driven, CancelToken cancel) const {
    const JobRecord record = driven->last.record;
    auto checking = runtime::until_cancelled(*env_.executor, check_access(&record), cancel);
    const Status access = co_await checking;
    if (access.ok() || cancel.cancelled()) co_return;
    const JobChange release = [](StoredJob& stored) {
      stored.record.node = NodeId();
      ++stored.record.claim;
    };
    const Status released = co_await change(driven, &release);
    if (released.ok())
      env_.log.warning("job {} waits for a node that can run it: {}", record.id, access.message());
  }

  // One call of the worker, as the job's state asks.
  Task<Status> work(DrivenJob* driven, CancelToken cancel) const {
    runtime::CancelSource stop;
    const JobRun call{driven->last, claim_of(*driven), stop.token()};
    runtime::TaskScope scope(*env_.executor);
    scope.spawn(watch_claim(driven, cancel, &stop));
    driven->working = true;
    JobWorker* worker = workers.at(call.job.record.type);
    const bool undoes = call.job.record.state == JobState::kUndoing;
    auto working =
        runtime::contained(&env_, "a job", undoes ? worker->undo(&call) : worker->run(&call));
    CO_RETURN_IF_ERROR(co_await working);
    const TransactionBody end = std::bind_front(end_job_unless_ended, call.claim);
    const CancelToken never;
    co_return co_await in_transaction(&client_, &end, never);
  }

  Task<void> watch_claim(DrivenJob* driven, CancelToken cancel, runtime::CancelSource* stop) const {
    const JobClaim claim = claim_of(*driven);
    Status why;
    while (why.ok()) {
      why = co_await runtime::sleep_for(*env_.executor, kJobLookInterval, cancel);
      if (!why.ok()) break;
      auto reading =
          runtime::contained(&env_, "reading a job", read_stored_job(&client_, claim.id, cancel));
      const Result<StoredJob> job = co_await reading;
      if (!job.ok()) continue;
      driven->last.progress = job->progress;
      if (job->record.claim != claim.number) why = job_claim_lost(claim.id);
    }
    stop->cancel(std::move(why));
  }

  txn::Client& client_;
  runtime::Env& env_;
  const runtime::Duration patience_;
  std::map<uint64_t, DrivenJob>& driven_;
  Counter& failures_ =
      env_.metrics->counter("quorate_jobs_failed_total",
                            "Backup, restore and subscription jobs that failed on this node");
};

}  // namespace

class JobRunner::Impl {
 public:
  Impl(CatalogManager& catalog, JobRunnerOptions options) : catalog(catalog), options(options) {
    publish_states({});
  }

  Task<void> keep_looking() {
    const CancelToken never;
    for (;;) {
      woken.reset();
      auto looking = runtime::contained(&env, "looking for jobs", look());
      const Result<bool> any = co_await looking;
      const runtime::Instant next =
          env.executor->now() + (any.ok() && !*any ? options.idle_interval : kJobLookInterval);
      (void)co_await woken.wait(never, next);
    }
  }

  // Whether the cluster has a job.
  Task<Result<bool>> look() {
    CO_ASSIGN_OR_RETURN(const std::vector<Job> jobs, co_await kind.list(&catalog));
    for (const Job& job : jobs) {
      if (driven.contains(job.id)) continue;
      if (job.node != catalog.node()) {
        // Without a lease this node counts as gone itself.
        if (!options.takes_over || catalog.snapshot() == nullptr) continue;
        CO_ASSIGN_OR_RETURN(const bool gone, co_await catalog.gone(job.node));
        if (!gone) continue;
      }
      driven.try_emplace(job.id);
      scope.spawn(drive(job));
    }
    if (env.executor->now() >= next_count) CO_RETURN_IF_ERROR(co_await count_states(&jobs));
    co_return !jobs.empty();
  }

  Task<Status> count_states(const std::vector<Job>* jobs) {
    next_count = env.executor->now() + kJobCountInterval;
    std::vector<std::string_view> states;
    for (const Job& job : *jobs) {
      CO_ASSIGN_OR_RETURN(const StoredJob stored, co_await read_stored_job(&client, job.id, {}));
      CO_ASSIGN_OR_RETURN(const JobRequest request, co_await read_job_request(&client, job.id, {}));
      if (stored.record.has_ended()) continue;
      states.push_back(request == JobRequest::kPause && !job.abandoned ? "paused"
                       : !stored.progress.setback.ok()                 ? "retrying"
                                                                       : "running");
    }
    publish_states(states);
    co_return Status();
  }

  void publish_states(const std::vector<std::string_view>& states) {
    std::map<std::string, uint64_t> counts;
    for (const std::string_view state : {"running", "paused", "retrying"})
      counts[Metrics::label("state", state)] = std::ranges::count(states, state);
    env.metrics->set_series("quorate_jobs",
                            "The cluster's unfinished backup, restore and subscription jobs, by "
                            "state: running, paused, or retrying after an error",
                            counts);
  }

  // Whether this node should take a job whose node is gone. It may wait before it says so.
  Task<Result<bool>> may_take(const Job* job) {
    CO_ASSIGN_OR_RETURN(const JobRequest request, co_await read_job_request(&client, job->id, {}));
    if (request != JobRequest::kRun || job->abandoned) co_return true;
    JobRecord record;
    CO_RETURN_IF_ERROR(decode(job->record, record));
    const Status access = co_await kind.check_access(&record);
    if (access.ok()) co_return true;
    const bool released = !job->node;
    (void)co_await runtime::sleep_for(*env.executor, released ? kJobAccessPause : kJobLeftToOthers);
    co_return !released;  // the claim fails if another node has made one meanwhile
  }

  // Until the job has ended, or is another node's.
  Task<void> drive(Job job) {
    for (bool ours = true; ours;) {
      auto trying = runtime::contained(&env, "a job", attempt(&job));
      const Result<bool> again = co_await trying;
      ours = again.ok() ? *again : job.node == catalog.node();
      if (!again.ok()) (void)co_await runtime::sleep_for(*env.executor, kJobLookInterval);
    }
    driven.erase(job.id);
    released.wake_all();
    if (job.node != catalog.node()) co_return;
    // What this leaves goes after the next job.
    const TransactionBody sweep = remove_old_jobs;
    auto sweeping =
        runtime::contained(&env, "removing old jobs", in_transaction(&client, &sweep, {}));
    (void)co_await sweeping;
  }

  // Whether another one is due.
  Task<Result<bool>> attempt(Job* job) {
    if (job->node != catalog.node()) {
      CO_ASSIGN_OR_RETURN(const bool takes, co_await may_take(job));
      if (!takes) co_return false;
    }
    const Status outcome = co_await take_over_job(&catalog, &kind, job);
    auto txn = begin_reading_jobs(&client, {});
    CO_ASSIGN_OR_RETURN(const std::optional<Job> now, co_await kind.find(txn.get(), job->id));
    txn.reset();
    if (!now || now->node != catalog.node()) co_return false;
    *job = *now;
    DrivenJob& own = driven.at(job->id);
    const bool paused = outcome.ok();
    if (paused) own = {};
    const runtime::Duration pause =
        paused ? kJobLookInterval : std::min(own.setbacks.pause(), options.retry_pause_max);
    // A request ends the wait for a retry.
    std::optional<JobControl> control;
    if (!paused && !job->abandoned) control.emplace(client, job->id, CancelToken());
    const CancelToken requested = control ? control->token() : CancelToken();
    (void)co_await runtime::sleep_for(*env.executor, pause, requested);
    co_return true;
  }

  Task<Result<StoredJob>> wait(uint64_t id, runtime::Instant until, CancelToken cancel) {
    for (;;) {
      // A worker may have more to do after its last commit.
      const bool here = driven.contains(id);
      Result<StoredJob> job = co_await read_stored_job(&client, id, cancel);
      CO_RETURN_IF_ERROR(cancel.status());
      const runtime::Instant now = env.executor->now();
      const bool is_final =
          job.ok() ? job->record.has_answered() || (job->record.has_ended() && !driven.contains(id))
                   : !is_passing(job.status());
      if (!is_final && stopped)
        co_return failed_precondition("this node is shutting down", sqlstate::kAdminShutdown);
      if (is_final || now >= until) co_return std::move(job);
      if (here && !driven.contains(id)) continue;
      const runtime::Instant next = std::min(until, now + kJobLookInterval);
      (void)co_await released.wait(cancel, next);
    }
  }

  CatalogManager& catalog;
  const JobRunnerOptions options;
  txn::Client& client = catalog.client();
  runtime::Env& env = client.env();
  std::map<uint64_t, DrivenJob> driven;
  StoredJobs kind{client, options.patience, driven};
  bool stopped = false;
  runtime::Instant next_count;
  runtime::Event woken{*env.executor};
  runtime::WaitList released{*env.executor};  // a job has left `driven`
  runtime::TaskScope scope{*env.executor};
};

JobRunner::JobRunner(CatalogManager& catalog, JobRunnerOptions options)
    : impl_(std::make_unique<Impl>(catalog, options)) {}

JobRunner::~JobRunner() = default;

void JobRunner::add(JobType type, JobWorker* worker) { impl_->kind.workers[type] = worker; }

void JobRunner::start() { impl_->scope.spawn(impl_->keep_looking()); }

void JobRunner::stop() {
  impl_->scope.cancel_all();
  impl_->driven.clear();
  impl_->stopped = true;
}

void JobRunner::wake() { impl_->woken.set(); }

Task<Result<StoredJob>> JobRunner::wait(uint64_t id, runtime::Instant until, CancelToken cancel) {
  return runtime::contained(&impl_->env, "waiting for a job",
                            impl_->wait(id, until, std::move(cancel)));
}

std::vector<StoredJob> JobRunner::running() const {
  std::vector<StoredJob> jobs;
  for (const auto& [id, driven] : impl_->driven)
    if (driven.working) jobs.push_back(driven.last);
  return jobs;
}

}  // namespace quorate::sql
