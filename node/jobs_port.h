// The node's backups and jobs as the SQL of one reactor sees them. Each call runs on the store reactor.
#pragma once

#include "replication/subscribe/subscriber.h"
#include "runtime/inbox.h"
#include "sql/context/backups.h"
#include "sql/jobs/job_runner.h"

namespace quorate::node {

class JobsPort final : public sql::Backups {
 public:
  using Token = runtime::CancelToken;

  // `store` is null on the store reactor itself.
  JobsPort(runtime::Executor& executor, sql::JobRunner& jobs, sql::Backups& backups,
           runtime::Inbox* store)
      : executor_(executor), jobs_(jobs), backups_(backups), store_(store) {}

  runtime::Task<Result<uint64_t>> start_backup(sql::BackupRequest request, Token token) override;
  runtime::Task<Result<uint64_t>> start_check(sql::CheckBackupRequest request,
                                              Token token) override;
  runtime::Task<Result<uint64_t>> start_restore(sql::RestoreRequest request, Token token) override;
  runtime::Task<Result<sql::AttachOutcome>> attach(sql::AttachRequest request,
                                                   Token token) override;
  runtime::Task<Result<sql::OpenedBackup>> open(sql::BackupLocation location,
                                                std::optional<Timestamp> as_of,
                                                Token token) override;
  runtime::Task<Result<sql::SavedChunk>> read(Bytes address, KeySpan span, Token token) override;
  runtime::Task<Result<std::vector<std::string>>> copy_database(sql::CopyDatabaseRequest request,
                                                                Token token) override;
  runtime::Task<Result<std::vector<sql::ListedBackup>>> list(
      std::optional<sql::BackupLocation> location, Token token) override;
  runtime::Task<Result<sql::StoredJob>> await_job(uint64_t id, runtime::Duration limit,
                                                  Token token);
  runtime::Task<Status> wake_jobs();
  runtime::Task<Result<sql::PublisherAnswer>> ask_publisher(replication::Subscriber* subscriber,
                                                            sql::PublisherRequest request,
                                                            Token token);

 private:
  template <class Work>
  auto on_store(Token token, Work work);

  runtime::Executor& executor_;
  sql::JobRunner& jobs_;
  sql::Backups& backups_;
  runtime::Inbox* const store_;
};

}  // namespace quorate::node
