#include "sql/commands/await_job.h"

#include "sql/jobs/job_control.h"
#include "sql/jobs/job_table.h"
#include "values/types/time/interval.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

constexpr runtime::Duration kJobNoticeInterval = std::chrono::seconds(3);
// A cancelled statement waits so long for its job to be undone.
constexpr runtime::Duration kJobUndoWait = std::chrono::seconds(5);
// A statement gives up if it cannot read its job for so long.
constexpr runtime::Duration kJobUnseenMax = std::chrono::seconds(30);

// "job 7: copying rows, 42 %, about 00:01:10 left"
std::string job_progress_text(const StoredJob& job, JobRequest request) {
  const bool runs = job.record.state == JobState::kRunning && request == JobRequest::kRun;
  const std::string_view doing = runs && !job.progress.phase.empty()
                                     ? job.progress.phase
                                     : job_state_name(job.record, request);
  std::string out = fmt::format("job {}: {}", job.record.id, doing);
  if (const auto fraction = job.fraction())
    out += fmt::format(", {} %", static_cast<int>(*fraction * 100));
  if (const auto left = job.micros_left(); left && runs)
    out += ", about " + format_interval({.micros = *left}, IntervalStyle::kPostgres) + " left";
  if (!job.progress.setback.ok()) out += "; last error: " + job.progress.setback.message();
  return out;
}

Status job_may_go_on(Status error, uint64_t id) {
  return std::move(error).with_hint(fmt::format("Job {} may go on. See quorate.jobs.", id));
}

Task<Result<StoredJob>> follow_job(CommandContext call, uint64_t id) {
  SessionContext& session = call.session;
  runtime::Executor& executor = *session.node.client.env().executor;
  for (runtime::Instant seen = executor.now();;) {
    Result<StoredJob> job =
        co_await session.node.server->await_job(id, kJobNoticeInterval, session.cancel);
    if (job.ok() && (job->record.has_ended() || job->record.has_answered()))
      co_return std::move(job);
    CO_RETURN_IF_ERROR(session.cancel.status());
    if (!job.ok()) {
      if (is_passing(job.status()) && executor.now() - seen < kJobUnseenMax) continue;
      co_return std::move(job);
    }
    seen = executor.now();
    const Result<JobRequest> request =
        co_await read_job_request(&session.node.client, id, session.cancel);
    if (!request.ok()) continue;
    call.inform(job_progress_text(*job, *request));
    CO_RETURN_IF_ERROR(co_await call.sink->flush());
  }
}

// Gives the result if that came too late, and else the statement's error.
Task<Result<Bytes>> cancel_awaited_job(SessionContext* session, uint64_t id) {
  Status reason = session->cancel.status();
  JobOrder order;
  order.id = id;
  order.request = JobRequest::kCancel;
  order.check = [](const Job&) { return Status(); };
  const Status asked = co_await write_job_request(&session->node.client, &order);
  if (!asked.ok() && asked.code() != StatusCode::kNotFound) co_return job_may_go_on(reason, id);
  const runtime::CancelToken never;
  const Result<StoredJob> job = co_await session->node.server->await_job(id, kJobUndoWait, never);
  if (job.ok() && job->record.state == JobState::kSucceeded) co_return job->record.result;
  if (job.ok() && job->record.has_ended()) co_return reason;
  co_return std::move(reason).with_hint(
      fmt::format("Job {} is being canceled. See quorate.jobs.", id));
}

}  // namespace

Task<Result<Bytes>> await_job(CommandContext call, uint64_t id) {
  SessionContext& session = call.session;
  const WaitScope waiting(session.statement.waiting, wait_event::kJob);
  const Result<StoredJob> job = co_await follow_job(call, id);
  if (job.ok() && job->record.error.ok()) co_return job->record.result;
  if (job.ok()) co_return job->record.error;
  if (session.cancel.status().sqlstate() != sqlstate::kQueryCanceled)
    co_return job_may_go_on(job.status(), id);
  co_return co_await cancel_awaited_job(&session, id);
}

}  // namespace quorate::sql::commands
