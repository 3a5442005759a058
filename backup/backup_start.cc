// The statement's part of a backup: all that can be refused at once, or needs the passphrase.
#include "backup/backup_job.h"
#include "backup/mounted.h"
#include "backup/next_image.h"
#include "backup/own_folder.h"
#include "backup/probe.h"
#include "base/archive.h"
#include "range/route/receipts.h"
#include "runtime/until_cancelled.h"
#include "sql/settings/server_defaults.h"
#include "txn/history/protection.h"

namespace quorate::backup {
namespace {

constexpr runtime::Duration kCanceledJobPatience = std::chrono::seconds(15);

Status destination_is_busy(const std::string& url) {
  return failed_precondition("another backup into \"" + url + "\" is in progress",
                             sqlstate::kObjectInUse);
}

const sql::JobRecord* backup_job_of(const std::vector<sql::JobRecord>& jobs,
                                    const std::string& url) {
  for (const sql::JobRecord& job : jobs) {
    const bool writes =
        job.type == sql::JobType::kBackup || job.type == sql::JobType::kContinuousBackup;
    if (writes && job.description == url) return &job;
  }
  return nullptr;
}

runtime::Task<Status> read_idle_destination(txn::Transaction* txn, std::string url,
                                            Destination* out) {
  CO_ASSIGN_OR_RETURN(const auto jobs, co_await sql::unfinished_jobs(txn));
  const sql::JobRecord* const job = backup_job_of(jobs, url);
  if (job != nullptr && job->type == sql::JobType::kContinuousBackup)
    co_return destination_is_busy(url).with_hint(
        fmt::format("Job {} is continuous. Use another URL, or cancel it.", job->id));
  if (job != nullptr)
    co_return destination_is_busy(url).with_hint(
        fmt::format("Wait for job {}, or cancel it.", job->id));
  CO_ASSIGN_OR_RETURN(*out, co_await read_destination(txn, url));
  co_return Status();
}

class BackupStart {
 public:
  BackupStart(const Context& context, objects::Store& store, const sql::BackupRequest& request,
              runtime::CancelToken cancel)
      : context_(context),
        store_(store),
        request_(request),
        passphrase_(passphrase_of(request.location)),
        cancel_(std::move(cancel)) {
    plan_.url = store.url();
    plan_.period_micros = request.continuous ? request.period_micros : 0;
    plan_.retention_micros = request.retention_micros.value_or(0);
    plan_.bytes_per_second = request.bytes_per_second;
  }

  runtime::Task<Result<uint64_t>> create() {
    CO_RETURN_IF_ERROR(co_await wait_for_canceled_job());
    const sql::TransactionBody look = [this](txn::Transaction* txn) {
      return read_idle_destination(txn, plan_.url, &found_);
    };
    CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context_.client, &look, cancel_));
    auto reading = runtime::until_cancelled(
        *context_.env.executor, range::last_recovery(&context_.router.system()), cancel_);
    CO_ASSIGN_OR_RETURN(plan_.recovered, co_await reading);
    CO_ASSIGN_OR_RETURN(const bool kept, co_await keep_folder());
    CO_RETURN_IF_ERROR(co_await check_shared(&context_, &store_, cancel_));
    auto choosing = kept ? choose_kind() : make_folder();
    CO_RETURN_IF_ERROR(co_await choosing);
    const sql::TransactionBody copy = [this](txn::Transaction* txn) {
      return sql::copy_system_settings(txn, &context_.client);
    };
    CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context_.client, &copy, cancel_));
    CO_RETURN_IF_ERROR(cancel_.status());
    const sql::TransactionBody write = [this](txn::Transaction* txn) { return write_rows(txn); };
    const runtime::CancelToken never;
    CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context_.client, &write, never));
    co_return job_;
  }

 private:
  void warn(std::string_view outcome, const Status& cause) {
    plan_.notices.push_back(fmt::format("{}: {}", outcome, cause.message()));
    context_.env.log.error("backup into {}: {}", plan_.url, plan_.notices.back());
  }

  // CANCEL JOB returns before its job has ended.
  runtime::Task<Status> wait_for_canceled_job() {
    runtime::Executor& executor = *context_.env.executor;
    const runtime::Instant end = executor.now() + kCanceledJobPatience;
    for (;;) {
      const auto txn = context_.begin_reading(cancel_);
      CO_ASSIGN_OR_RETURN(const auto jobs, co_await sql::unfinished_jobs(txn.get()));
      const sql::JobRecord* const job = backup_job_of(jobs, plan_.url);
      if (job == nullptr) co_return Status();
      CO_ASSIGN_OR_RETURN(const sql::JobRequest request,
                          co_await sql::read_job_request(&context_.client, job->id, cancel_));
      if (request != sql::JobRequest::kCancel) co_return Status();
      if (executor.now() >= end)
        co_return destination_is_busy(plan_.url).with_hint(
            fmt::format("Job {} is still being canceled.", job->id));
      CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, sql::kJobPollInterval, cancel_));
    }
  }

  // False: a new one is to be started.
  runtime::Task<Result<bool>> keep_folder() {
    if (found_.key.name.empty()) {
      if (!request_.new_folder)
        CO_RETURN_IF_ERROR(co_await check_directory_mounted(&context_, plan_.url, cancel_));
      co_return false;
    }
    const Folder locked = context_.folder(store_, found_.key);
    const Status ours = co_await confirm_folder(locked, &found_, cancel_);
    const bool missing = ours.code() == StatusCode::kCorruption;
    if (missing && !request_.new_folder) co_return folder_is_missing(found_);
    const bool lost = missing || ours.code() == StatusCode::kAlreadyExists;
    if (!lost) CO_RETURN_IF_ERROR(ours);
    Result<FolderKey> key =
        co_await unlock_folder_key(context_.env, found_.key.path, found_.key.object, passphrase_);
    // A passphrase may be chosen until the first backup has succeeded, or when the folder is gone.
    const bool may_change = found_.number == 0 || (missing && passphrase_.has_value());
    if (!key.ok() && !may_change)
      co_return Status(key.status())
          .with_hint("All backups into one URL have the same passphrase, or none.");
    if (lost) warn("starting a new folder", ours);
    if (lost || !key.ok()) co_return false;
    plan_.key = std::move(*key);
    co_return true;
  }

  runtime::Task<Status> make_folder() {
    CO_ASSIGN_OR_RETURN(const auto others, co_await list_folders(store_, cancel_));
    if (!others.empty() && others.back().empty()) {
      co_return invalid_argument("\"" + plan_.url + "\" is the folder of a backup")
          .with_hint("Leave out the last part of the URL.");
    }
    CO_ASSIGN_OR_RETURN(plan_.key, co_await make_folder_key(context_.env, passphrase_,
                                                            context_.options.scrypt_cost));
    if (!others.empty()) {
      plan_.notices.push_back(
          fmt::format("this URL has other backups too; read this one from \"{}/{}\"", plan_.url,
                      plan_.key.path));
    }
    const Folder folder = context_.folder(store_, plan_.key);
    co_return co_await folder.write_key(cancel_);
  }

  // A recovery may bring back versions that the last layer has not seen (safety: as-before).
  runtime::Task<Status> choose_kind() {
    if (request_.full || found_.number == 0 || found_.recovered != plan_.recovered)
      co_return Status();
    const Folder folder = context_.folder(store_, plan_.key);
    CO_ASSIGN_OR_RETURN(const Manifest last,
                        co_await folder.decode(found_.number, found_.manifest));
    const auto base = co_await base_of_next_image(&context_, folder, last.layers, cancel_);
    if (base.ok()) base_ = *base;
    if (base.status().code() != StatusCode::kCorruption) co_return base.status();
    warn("taking a full backup", base.status());
    co_return Status();
  }

  runtime::Task<Status> write_rows(txn::Transaction* txn) {
    Destination now;
    CO_RETURN_IF_ERROR(co_await read_idle_destination(txn, plan_.url, &now));
    if (now.key.name != found_.key.name || now.number != found_.number)
      co_return destination_is_busy(plan_.url);
    if (plan_.key.name != now.key.name) {
      now = {.url = plan_.url, .key = plan_.key, .encrypted = passphrase_.has_value()};
      now.key.secret.clear();
    }
    plan_.layer = plan_image(context_, base_);
    if (request_.continuous) now.next_image = {plan_.layer, plan_.recovered, true};
    CO_RETURN_IF_ERROR(put_destination(txn, now));
    const auto type = request_.continuous ? sql::JobType::kContinuousBackup : sql::JobType::kBackup;
    const sql::NewJob job{type, request_.role, plan_.url, encode(plan_), context_.cluster.self()};
    CO_ASSIGN_OR_RETURN(job_, co_await sql::create_job(txn, job));
    const std::string protection = protection_of(job_);
    co_return co_await txn::protect(&context_.client, txn, protection, plan_.layer.as_of);
  }

  const Context& context_;
  objects::Store& store_;
  const sql::BackupRequest& request_;
  const Passphrase passphrase_;
  const runtime::CancelToken cancel_;
  Destination found_;
  Timestamp base_;
  BackupPlan plan_;
  uint64_t job_ = 0;
};

}  // namespace

runtime::Task<Result<uint64_t>> create_backup_job(const Context* context,
                                                  sql::BackupRequest request,
                                                  runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const auto store, context->open(request.location.url));
  BackupStart start(*context, *store, request, std::move(cancel));
  co_return co_await start.create();
}

}  // namespace quorate::backup
