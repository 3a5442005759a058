// RESTORE as a job.
//
//   start()   checks the backup and the cluster, and reserves ids
//   run()     copies the rows in pieces, which no descriptor names yet (restore_copy.h)
//             then one transaction publishes the catalog (restore_target.h, partial_restore.h)
//             when all nodes know it, the job adds foreign keys to live tables (left_out_keys.h)
//   undo()    makes garbage of what was copied, unless it is published
#pragma once

#include "backup/context.h"
#include "backup/restore/restore_plan.h"
#include "backup/restore/restore_target.h"
#include "sql/context/backups.h"
#include "sql/jobs/job_runner.h"

namespace quorate::backup {

// The job's specification. Frozen: on disk.
struct RestoreSpecification {
  uint8_t format = 1;
  ImageAddress source;
  ReservedStorage storage;
  Timestamp recovered;  // range::last_recovery(). A later one may have lost rows of recorded pieces
  std::optional<RestorePlan> plan;  // none: of the cluster
  template <class A>
  void serialize(A& a) {
    a(format, source, storage, recovered, plan);
    if (format >= 2 && plan) a(plan->found_schemas);
  }
};

// The id of one that has not ended, or 0. That of a cluster runs alone.
runtime::Task<Result<uint64_t>> unfinished_restore(txn::Transaction* txn);

// Gives the job's id, as sql::Backups::start_restore(). Wake the runner afterwards.
// `only_first`: it fails where a restore has succeeded before.
runtime::Task<Result<uint64_t>> start_restore_job(const Context* context,
                                                  sql::RestoreRequest request,
                                                  runtime::CancelToken cancel,
                                                  bool only_first = false);

// After the catalog is published: waits until all nodes know it (safety: known-before-answer).
runtime::Task<Status> make_restored_known(const Context* context, runtime::CancelToken cancel);

// For sql::JobType::kRestore. The context outlives it.
std::unique_ptr<sql::JobWorker> make_restore_worker(const Context& context);

}  // namespace quorate::backup
