// A job is long work that outlives the node that began it.
//
// Its record names the node that runs it. The claim holds as long as that node's schema lease does.
// Then any node takes the job over, and raises the number of claims, which fences the former owner's
// writes to the record. A kind has records of its own, or uses job_table.h.
#pragma once

#include <optional>
#include <vector>

#include "sql/catalog/catalog_manager.h"

namespace quorate::sql {

struct Job {
  uint64_t id = 0;  // unique among all kinds. Those below 2^32 are OIDs
  Oid role = 0;     // that began it
  NodeId node;
  uint32_t claims = 0;  // how often it was taken over
  Timestamp started;
  bool abandoned = false;  // it failed on this node, and could not be undone then
  bool obsolete = false;   // what it works on has been dropped
  Bytes record;            // as its kind stores it, with its progress
};

// Whoever removes a record calls remove_job_request().
class JobKind {
 public:
  virtual ~JobKind() = default;
  // Of those that have not ended. take_over_jobs() asks twice a second, also while there are none.
  virtual runtime::Task<Result<std::vector<Job>>> list(CatalogManager* manager) const = 0;
  virtual runtime::Task<Result<std::optional<Job>>> find(txn::Transaction* txn,
                                                         uint64_t id) const = 0;
  // Stores this node and one more claim, also in `*job`. Fails if another node was first.
  virtual runtime::Task<Status> claim(CatalogManager* manager, Job* job) const = 0;
  // From the recorded progress to the end. It may be stopped anywhere, and run again.
  virtual runtime::Task<Status> run(CatalogManager* manager, const Job* job,
                                    runtime::CancelToken cancel) const = 0;
  // Removes what it has done, and the record.
  virtual runtime::Task<Status> undo(CatalogManager* manager, const Job* job,
                                     Status reason) const = 0;
};

// Whether a job that has met this error is run again.
bool is_passing(const Status& error);

// Claims the job, and runs or undoes it as its request says. Ok: it has ended or is paused.
runtime::Task<Status> take_over_job(CatalogManager* manager, const JobKind* kind, Job* job);

// Finishes or undoes the jobs whose node is gone or has restarted, and those that this node has
// abandoned. Paused ones are left, unless they are obsolete. Called in the background by every node, one call at a time.
runtime::Task<Status> take_over_jobs(CatalogManager* manager, const JobKind* kind);

}  // namespace quorate::sql
