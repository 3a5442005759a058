// PAUSE JOB, RESUME JOB and CANCEL JOB (sql/jobs/job_control.h).
#include "sql/commands/handlers.h"
#include "sql/jobs/job_control.h"
#include "sql/services/job_kinds.h"

namespace quorate::sql::commands {

using runtime::Task;

Task<Status> control_job(CommandContext call, const JobStatement* s) {
  SessionContext& session = call.session;
  JobOrder order;
  order.id = s->id;
  order.request = s->verb == JobStatement::Verb::kPause    ? JobRequest::kPause
                  : s->verb == JobStatement::Verb::kResume ? JobRequest::kRun
                                                           : JobRequest::kCancel;
  order.kinds = job_kinds();
  order.check = [&session](const Job& job) {
    const Rights own = session.rights();
    if (!own.superuser() &&
        Rights(*session.present(), session.state.database, job.role).superuser())
      return denied("must be a superuser to control a superuser's job");
    return own.acts_as(job.role) ? Status()
                                 : denied("must be a member of the role that began the job");
  };
  order.cancel = session.cancel;
  CO_RETURN_IF_ERROR(co_await write_job_request(&session.node.client, &order));
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
