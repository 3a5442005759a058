// Runs the jobs of job_table.h that name this node, side by side, and takes over those whose node is
// gone. One a node, on the store's reactor. Without jobs it reads one empty span every five seconds.
#pragma once

#include "sql/jobs/job_table.h"

namespace quorate::sql {

// One call of run() or undo().
struct JobRun {
  StoredJob job;  // as stored when the call began. For undo(), job.record.error is the reason
  JobClaim claim;
  runtime::CancelToken cancel;  // by PAUSE JOB, CANCEL JOB, or the loss of the claim
};

// What a type of job does. Either call may be stopped or destroyed at any wait. It is then made again,
// here or on another node, under a new claim and with the stored progress. So after a commit of unknown
// outcome, just return its error.
//
// Each calls end_job() in its last transaction. If it returns ok without that, the runner does.
class JobWorker {
 public:
  virtual ~JobWorker() = default;
  // After kUnavailable, kAborted, kAmbiguous, kDeadlineExceeded or kCancelled it is called again,
  // until it has failed so for `patience` with no more done. Any other error leads to undo().
  // After answer_job() there is no limit to the patience.
  virtual runtime::Task<Status> run(const JobRun* run) = 0;
  // Also of a job that never ran. Is called again after any error, without end: so it should not
  // insist on what lies outside the cluster.
  virtual runtime::Task<Status> undo(const JobRun* run) = 0;
  // Whether this node can reach what the job needs outside the cluster. A node that cannot leaves
  // the job to the others.
  virtual runtime::Task<Status> check_access(const JobRecord*) { co_return Status(); }
};

struct JobRunnerOptions {
  runtime::Duration patience = std::chrono::hours(2);
  runtime::Duration retry_pause_max = std::chrono::seconds(10);  // it doubles from 0.1 s
  runtime::Duration idle_interval = std::chrono::seconds(5);     // between looks without a job
  bool takes_over = true;                                        // the jobs of other nodes
};

class JobRunner {
 public:
  explicit JobRunner(CatalogManager& catalog, JobRunnerOptions options = {});
  ~JobRunner();
  JobRunner(const JobRunner&) = delete;

  // Before start(). The worker lives until stop().
  void add(JobType type, JobWorker* worker);
  void start();
  // Destroys the calls of workers, and ends waits for unfinished jobs with 57P01.
  void stop();

  // Looks at the jobs now.
  void wake();
  // The job when it has ended or answered, on whichever node, or as it is at `until`. Passing errors
  // are waited out until then. 42704: there is no such job.
  runtime::Task<Result<StoredJob>> wait(uint64_t id, runtime::Instant until,
                                        runtime::CancelToken cancel);
  // Those that this node works on, as last read.
  std::vector<StoredJob> running() const;

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::sql
