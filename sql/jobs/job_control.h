// PAUSE JOB, RESUME JOB and CANCEL JOB.
//
// A request is a row beside the job's record, which whoever runs the job polls. To pause a job is to
// stop it as a crash would, so every kind can do it. A job may end before it sees a request.
//
//   key: the job's id, 8 bytes    value: format 1, then the JobRequest    Frozen: on disk.
#pragma once

#include <functional>
#include <span>

#include "sql/jobs/job.h"

namespace quorate::sql {

// kRun is no row.
enum class JobRequest : uint8_t { kRun = 0, kPause = 1, kCancel = 2 };

inline constexpr runtime::Duration kJobPollInterval = std::chrono::milliseconds(100);

// 57014.
Status job_cancelled();
// 42704.
Status no_such_job(uint64_t id);
// "running", "paused" or "canceling"
std::string_view job_state_name(JobRequest request);

runtime::Task<Result<JobRequest>> read_job_request(txn::Client* client, uint64_t id,
                                                   runtime::CancelToken cancel);
// In the transaction that removes the job's record.
Status remove_job_request(txn::Transaction* txn, uint64_t id);
// By the job itself. A request to cancel it stays.
runtime::Task<Status> pause_job(txn::Transaction* txn, uint64_t id);

struct JobOrder {
  uint64_t id = 0;
  JobRequest request = JobRequest::kRun;
  std::span<const JobKind* const> kinds;    // besides the job table
  std::function<Status(const Job&)> check;  // of the caller's rights
  runtime::CancelToken cancel;
};
// In a transaction of its own. 42704: there is no such job. 55000: it is being cancelled.
runtime::Task<Status> write_job_request(txn::Client* client, const JobOrder* order);

// Polls a job's request while it lives.
class JobControl {
 public:
  JobControl(txn::Client& client, uint64_t id, runtime::CancelToken cancel);
  JobControl(const JobControl&) = delete;

  // Is cancelled with `cancel`, or when the job is to pause or to be cancelled.
  runtime::CancelToken token() const { return stop_.token(); }
  // The request that has cancelled the token; else kRun.
  JobRequest seen() const { return seen_; }

 private:
  runtime::Task<void> poll(txn::Client* client, uint64_t id, runtime::CancelToken cancel);

  runtime::CancelSource stop_;
  JobRequest seen_ = JobRequest::kRun;
  runtime::TaskScope scope_;
};

}  // namespace quorate::sql
