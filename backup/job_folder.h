// What one call of a backup job, plain or continuous, holds: its rows, its folder and the manifest.
// The job is the only writer of its destination's row. After an error this is of no more use.
#pragma once

#include "backup/backup_job.h"
#include "backup/own_folder.h"

namespace quorate::backup {

class JobFolder {
 public:
  JobFolder(const Context& context, const sql::JobRun& run) : context(context), run(run) {}

  // Sets `plan` and `destination`.
  runtime::Task<Status> read_rows();
  // Sets folder() and `manifest`, and confirms.
  runtime::Task<Status> open();
  runtime::Task<Status> confirm() { return confirm_folder(*folder_, &destination, run.cancel); }
  const Folder& folder() const { return *folder_; }

  // Commits what `step(arguments..., txn)` writes, and `destination`, under the job's claim.
  template <class Step, class... Arguments>
  runtime::Task<Status> commit(Step step, Arguments... arguments) {
    return commit_body(std::bind_front(step, arguments...));
  }
  runtime::Task<Result<bool>> is_protected(std::string protection);
  // range::last_recovery()
  runtime::Task<Result<Timestamp>> last_recovery();

  // Removes what was dropped long ago. It needs no manifest, for which the store may have no room.
  runtime::Task<void> remove_expired();
  // `recovered` is last_recovery() from before its scan.
  void add_image(Layer layer, Timestamp recovered);
  // Makes `manifest` the next one: numbers it, and drops what has expired.
  void advance_manifest();
  // Commits it in the cluster. confirm() then writes it (safety: manifest-last).
  runtime::Task<Status> decide();
  // Steps. The first is for a manifest that is written.
  runtime::Task<Status> note_written(txn::Transaction* txn);
  runtime::Task<Status> end(Bytes result, txn::Transaction* txn);

  void log_if_left(const Status& removed) const;

  const Context& context;
  const sql::JobRun& run;
  BackupPlan plan;
  Destination destination;
  Manifest manifest;

 private:
  runtime::Task<Status> commit_body(sql::TransactionBody step);
  runtime::Task<Status> write_rows(const sql::TransactionBody* step, txn::Transaction* txn);
  runtime::Task<Status> read_destination_in(txn::Transaction* txn);
  void forget_dropped();

  std::unique_ptr<objects::Store> store_;
  std::optional<Folder> folder_;
};

// 72000.
Status protection_lost();

}  // namespace quorate::backup
