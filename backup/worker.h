// A type of job whose calls keep nothing from one to the next.
#pragma once

#include "backup/context.h"
#include "backup/metrics.h"
#include "base/archive.h"
#include "sql/jobs/job_runner.h"

namespace quorate::backup {

using JobCall = runtime::Task<Status>(const Context*, BackupMetrics*, const sql::JobRun*);

// A Plan is the job's specification, which has a `url` and a `key`.
template <class Plan>
class Worker final : public sql::JobWorker {
 public:
  Worker(const Context& context, BackupMetrics& metrics, JobCall* run, JobCall* undo)
      : context_(context), metrics_(metrics), run_(run), undo_(undo) {}

  runtime::Task<Status> run(const sql::JobRun* run) override {
    const Status ran = co_await run_(&context_, &metrics_, run);
    // Statements may have taken the memory for a moment.
    if (ran.sqlstate() == sqlstate::kOutOfMemory)
      co_return unavailable(ran.message(), ran.sqlstate());
    co_return ran;
  }
  runtime::Task<Status> undo(const sql::JobRun* run) override {
    return undo_(&context_, &metrics_, run);
  }
  runtime::Task<Status> check_access(const sql::JobRecord* job) override {
    Plan plan;
    CO_RETURN_IF_ERROR(decode(job->specification, plan));
    co_return co_await context_.check_folder(plan.url, plan.key);
  }

 private:
  const Context& context_;
  BackupMetrics& metrics_;
  JobCall* const run_;
  JobCall* const undo_;
};

}  // namespace quorate::backup
