#include "sql/jobs/job.h"

#include "base/mark.h"
#include "sql/jobs/job_control.h"

namespace quorate::sql {

using runtime::Task;

namespace {

Task<Result<bool>> is_orphan(CatalogManager* manager, const Job* job) {
  if (job->node != manager->node()) co_return co_await manager->gone(job->node);
  // One that was taken over has no session, and take_over_jobs() is not running it now.
  co_return job->claims > 0 || job->started < manager->began() || job->abandoned;
}

}  // namespace

bool is_passing(const Status& error) {
  const StatusCode code = error.code();
  return code == StatusCode::kUnavailable || code == StatusCode::kAborted ||
         code == StatusCode::kAmbiguous || code == StatusCode::kCancelled ||
         code == StatusCode::kDeadlineExceeded ||
         error.sqlstate() == sqlstate::kInsufficientResources;
}

Task<Status> take_over_job(CatalogManager* manager, const JobKind* kind, Job* job) {
  const runtime::CancelToken never;
  CO_ASSIGN_OR_RETURN(const JobRequest request,
                      co_await read_job_request(&manager->client(), job->id, never));
  if (request == JobRequest::kPause && !job->abandoned && !job->obsolete) co_return Status();
  CO_RETURN_IF_ERROR(co_await kind->claim(manager, job));
  Status failure =
      job->abandoned ? failed_precondition("its statement has failed") : job_cancelled();
  if (request == JobRequest::kRun && !job->abandoned) {
    JobControl control(manager->client(), job->id, never);
    const runtime::CancelToken stop = control.token();
    failure = co_await kind->run(manager, job, stop);
    if (failure.ok() || control.seen() == JobRequest::kPause) co_return Status();
    if (control.seen() == JobRequest::kRun && is_passing(failure)) co_return failure;
    if (control.seen() == JobRequest::kCancel) failure = job_cancelled();
  }
  co_return co_await kind->undo(manager, job, failure);
}

Task<Status> take_over_jobs(CatalogManager* manager, const JobKind* kind) {
  CO_ASSIGN_OR_RETURN(std::vector<Job> jobs, co_await kind->list(manager));
  for (Job& job : jobs) {
    CO_ASSIGN_OR_RETURN(const bool orphan, co_await is_orphan(manager, &job));
    if (orphan) CO_RETURN_IF_ERROR(co_await take_over_job(manager, kind, &job));
  }
  co_return Status();
}

}  // namespace quorate::sql
