// Answers the backup statements, and owns the workers of their jobs. One a node, on the store's
// reactor. Before it is destroyed, `jobs` and the node's Rpc are stopped.
#pragma once

#include <memory>

#include "backup/context.h"
#include "sql/context/backups.h"
#include "sql/jobs/job_runner.h"

namespace quorate::backup {

class Service final : public sql::Backups {
 public:
  // `jobs` has not started yet.
  Service(Context context, sql::JobRunner& jobs);
  ~Service() override;
  Service(const Service&) = delete;

  runtime::Task<Result<uint64_t>> start_backup(sql::BackupRequest request,
                                               runtime::CancelToken cancel) override;
  runtime::Task<Result<uint64_t>> start_check(sql::CheckBackupRequest request,
                                              runtime::CancelToken cancel) override;
  runtime::Task<Result<uint64_t>> start_restore(sql::RestoreRequest request,
                                                runtime::CancelToken cancel) override;
  runtime::Task<Result<sql::AttachOutcome>> attach(sql::AttachRequest request,
                                                   runtime::CancelToken cancel) override;
  runtime::Task<Result<sql::OpenedBackup>> open(sql::BackupLocation location,
                                                std::optional<Timestamp> as_of,
                                                runtime::CancelToken cancel) override;
  runtime::Task<Result<sql::SavedChunk>> read(Bytes address, KeySpan span,
                                              runtime::CancelToken cancel) override;
  runtime::Task<Result<std::vector<std::string>>> copy_database(
      sql::CopyDatabaseRequest request, runtime::CancelToken cancel) override;
  runtime::Task<Result<std::vector<sql::ListedBackup>>> list(
      std::optional<sql::BackupLocation> location, runtime::CancelToken cancel) override;

  const Context& context() const { return context_; }

 private:
  struct Workers;
  runtime::Task<Result<uint64_t>> wake_after(runtime::Task<Result<uint64_t>> creation);

  const Context context_;
  sql::JobRunner& jobs_;
  const std::unique_ptr<Workers> workers_;
};

}  // namespace quorate::backup
