// Jobs that have no records of their own. job_runner.h runs them.
//
//   kRunning ──► kSucceeded
//      └──► kUndoing ──► kFailed or kCancelled
//
// The indexes of reserved_table::kJobs. Frozen: on disk.
//
//   1  id          the JobRecord of a job that has not ended
//   2  id          its JobProgress. A row of its own, so that saving it conflicts with no claim's check
//   3  id, name    its pieces
//   4  id          the StoredJob of one that has ended, without specification and position
//   5              the last id
//
// The caller's transaction is SERIALIZABLE. Each function begins a statement in it, so a load must be
// settled before.
#pragma once

#include <functional>

#include "sql/jobs/job_control.h"

namespace quorate::sql {

enum class JobType : uint8_t {
  kBackup = 1,
  kCheckBackup = 2,
  kRestore = 3,
  kContinuousBackup = 4,
  kSubscription = 5
};
enum class JobState : uint8_t { kRunning, kUndoing, kSucceeded, kFailed, kCancelled };

// "BACKUP"
std::string_view job_command(JobType type);

struct JobRecord {
  uint8_t format = 1;
  uint64_t id = 0;  // from 1. It fits the type oid, and is no index's
  JobType type = JobType::kBackup;
  JobState state = JobState::kRunning;
  Oid role = 0;
  std::string description;
  Bytes specification;
  NodeId node;  // none: its node could not reach what it needs, and has released it
  uint32_t takeovers = 0;
  uint64_t claim = 0;  // rises before each run or undo, also on the same node
  Timestamp started, claimed, ended;
  uint64_t done_when_claimed = 0;
  Bytes result;
  Status error;  // why it is undone, or was
  template <class A>
  void serialize(A& a) {
    a(format, id, type, state, role, description, specification, node, takeovers, claim, started,
      claimed, ended, done_when_claimed, result, error);
  }

  bool has_ended() const { return state > JobState::kUndoing; }
  bool has_answered() const { return state == JobState::kRunning && !result.empty(); }
  Job as_job() const;
};

// As quorate.jobs shows it: "running", "paused", "failed".
std::string_view job_state_name(const JobRecord& record, JobRequest request);

struct JobProgress {
  Bytes position;                // the kind's own
  std::string phase;             // for people: "copying rows"
  uint64_t done = 0, total = 0;  // in any one unit. A total of 0 is not known
  uint64_t rows = 0;
  Timestamp recovery_point;  // of a continuous backup, or a subscription
  // save_job_progress() sets these.
  Timestamp saved;
  Status setback;  // the passing error that was met since
  uint8_t format = 1;
  template <class A>
  void serialize(A& a) {
    a(format, position, phase, done, total, rows, recovery_point, saved, setback);
  }
};

struct StoredJob {
  JobRecord record;
  JobProgress progress;
  template <class A>
  void serialize(A& a) {
    a(record, progress);
  }

  std::optional<double> fraction() const;
  // At the pace since the last claim, in whole seconds.
  std::optional<int64_t> micros_left() const;
};

// Runs `body` in a new transaction and commits it; again after a conflict, up to 30 times.
// `body` is no coroutine itself: it calls one.
using TransactionBody = std::function<runtime::Task<Status>(txn::Transaction*)>;
runtime::Task<Status> in_transaction(txn::Client* client, const TransactionBody* body,
                                     runtime::CancelToken cancel);
// A read-only transaction.
std::unique_ptr<txn::Transaction> begin_reading_jobs(txn::Client* client,
                                                     runtime::CancelToken cancel);

// --- for anybody ---

struct NewJob {
  JobType type = JobType::kBackup;
  Oid role = 0;
  std::string description;  // is shown, so it holds no secret: the URL
  Bytes specification;      // the kind's own. Never shown, and dropped at the end
  NodeId node;              // this one
};
// At any isolation level.
// Gives the id. Call JobRunner::wake() after the commit. 53400 if 64 jobs have not ended.
runtime::Task<Result<uint64_t>> create_job(txn::Transaction* txn, NewJob job);

runtime::Task<Result<std::optional<StoredJob>>> find_job(txn::Transaction* txn, uint64_t id);
runtime::Task<Result<std::optional<JobRecord>>> find_unfinished_job(txn::Transaction* txn,
                                                                    uint64_t id);
// By id.
runtime::Task<Result<std::vector<JobRecord>>> unfinished_jobs(txn::Transaction* txn);
// Also those that ended in the last week, up to the newest 10,000.
runtime::Task<Result<std::vector<StoredJob>>> recent_jobs(txn::Client* client,
                                                          runtime::CancelToken cancel);

// --- for whoever works for a job ---

struct JobClaim {
  txn::Client* client = nullptr;
  uint64_t id = 0, number = 0;
};

// Lets the transaction commit only under this claim (safety: job-claim). kCancelled: the claim is
// lost, or the job has ended. All that take a claim begin with this.
runtime::Task<Status> check_job_claim(txn::Transaction* txn, JobClaim claim);
// Does not read the old progress: of transactions side by side, the last to commit wins.
runtime::Task<Status> save_job_progress(txn::Transaction* txn, JobClaim claim,
                                        JobProgress progress);

struct JobPiece {
  Bytes name, value;  // a name has at most 256 bytes, and is no prefix of another
};
runtime::Task<Status> put_job_piece(txn::Transaction* txn, JobClaim claim, JobPiece piece);
// Up to `limit`, by name, from `first` on.
runtime::Task<Result<std::vector<JobPiece>>> read_job_pieces(txn::Transaction* txn, uint64_t id,
                                                             Bytes first = {},
                                                             size_t limit = SIZE_MAX);
// After check_job_claim().
runtime::Task<Status> remove_job_pieces(txn::Transaction* txn, uint64_t id);

// For a job that has no end: the statement that waits for it returns this result, which is not
// empty. Only the first call counts.
runtime::Task<Status> answer_job(txn::Transaction* txn, JobClaim claim, Bytes result);

// A running job has succeeded. So has one that is being undone, if it has a result: that came too
// late. Without one it has failed or is cancelled. Its pieces go.
runtime::Task<Status> end_job(txn::Transaction* txn, JobClaim claim, Bytes result = {});

// --- for the runner ---

Status job_claim_lost(uint64_t id);
runtime::Task<Result<StoredJob>> claimed_job(txn::Transaction* txn, JobClaim claim);
// After claimed_job().
Status put_job(txn::Transaction* txn, const StoredJob& job);
// Some of those that ended more than a week ago.
runtime::Task<Status> remove_old_jobs(txn::Transaction* txn);

}  // namespace quorate::sql
