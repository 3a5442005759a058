#include "node/jobs_port.h"

namespace quorate::node {

using runtime::Task;

template <class Work>
auto JobsPort::on_store(Token token, Work work) {
  if (store_ == nullptr) return work(std::move(token));
  return store_->call(executor_, std::move(token), std::move(work));
}

Task<Result<uint64_t>> JobsPort::start_backup(sql::BackupRequest request, Token token) {
  return on_store(token, std::bind_front(&Backups::start_backup, &backups_, std::move(request)));
}

Task<Result<uint64_t>> JobsPort::start_check(sql::CheckBackupRequest request, Token token) {
  return on_store(token, std::bind_front(&Backups::start_check, &backups_, std::move(request)));
}

Task<Result<uint64_t>> JobsPort::start_restore(sql::RestoreRequest request, Token token) {
  return on_store(token, std::bind_front(&Backups::start_restore, &backups_, std::move(request)));
}

Task<Result<sql::AttachOutcome>> JobsPort::attach(sql::AttachRequest request, Token token) {
  return on_store(token, std::bind_front(&Backups::attach, &backups_, std::move(request)));
}

Task<Result<sql::OpenedBackup>> JobsPort::open(sql::BackupLocation location,
                                               std::optional<Timestamp> as_of, Token token) {
  return on_store(token, std::bind_front(&Backups::open, &backups_, std::move(location), as_of));
}

Task<Result<sql::SavedChunk>> JobsPort::read(Bytes address, KeySpan span, Token token) {
  return on_store(token,
                  std::bind_front(&Backups::read, &backups_, std::move(address), std::move(span)));
}

Task<Result<std::vector<std::string>>> JobsPort::copy_database(sql::CopyDatabaseRequest request,
                                                               Token token) {
  return on_store(token, std::bind_front(&Backups::copy_database, &backups_, std::move(request)));
}

Task<Result<std::vector<sql::ListedBackup>>> JobsPort::list(
    std::optional<sql::BackupLocation> location, Token token) {
  return on_store(token, std::bind_front(&Backups::list, &backups_, std::move(location)));
}

Task<Result<sql::StoredJob>> JobsPort::await_job(uint64_t id, runtime::Duration limit,
                                                 Token token) {
  runtime::Executor* there = store_ != nullptr ? &store_->executor() : &executor_;
  return on_store(token, [jobs = &jobs_, there, id, limit](Token t) {
    return jobs->wait(id, there->now() + limit, std::move(t));
  });
}

static Task<Status> wake_runner(sql::JobRunner* jobs, runtime::CancelToken) {
  jobs->wake();
  co_return Status();
}

Task<Status> JobsPort::wake_jobs() { return on_store({}, std::bind_front(wake_runner, &jobs_)); }

Task<Result<sql::PublisherAnswer>> JobsPort::ask_publisher(replication::Subscriber* subscriber,
                                                           sql::PublisherRequest request,
                                                           Token token) {
  return on_store(token,
                  std::bind_front(&replication::Subscriber::ask, subscriber, std::move(request)));
}

}  // namespace quorate::node
