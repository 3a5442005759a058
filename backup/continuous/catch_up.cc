#include "backup/continuous/catch_up.h"

#include "backup/backup_job.h"
#include "backup/destination.h"
#include "base/archive.h"

namespace quorate::backup {
namespace {

constexpr runtime::Duration kCatchUpPatience = std::chrono::seconds(15);

runtime::Task<Status> find_job_of_folder(std::string folder, sql::StoredJob* out,
                                         txn::Transaction* txn) {
  *out = {};
  CO_ASSIGN_OR_RETURN(const auto records, co_await sql::unfinished_jobs(txn));
  for (const sql::JobRecord& record : records) {
    if (record.type != sql::JobType::kContinuousBackup) continue;
    BackupPlan plan;
    CO_RETURN_IF_ERROR(decode(record.specification, plan));
    if (plan.key.name != folder) continue;
    CO_ASSIGN_OR_RETURN(const auto job, co_await sql::find_job(txn, record.id));
    if (job) *out = *job;
  }
  co_return Status();
}

}  // namespace

runtime::Task<Result<uint64_t>> let_backup_catch_up(const Context* context, std::string folder,
                                                    Timestamp moment, runtime::CancelToken cancel) {
  runtime::Executor& executor = *context->env.executor;
  const runtime::Instant end = executor.now() + kCatchUpPatience;
  const bool to_come =
      moment > context->client.now().add_micros(context->clock.max_offset_micros());
  sql::StoredJob job;
  const sql::TransactionBody look = std::bind_front(find_job_of_folder, folder, &job);
  const sql::TransactionBody ask = [moment](txn::Transaction* txn) {
    return raise_wanted_moment(txn, moment);
  };
  for (bool asked = false;; asked = true) {
    CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context->client, &look, cancel));
    const uint64_t id = job.record.id;
    if (id == 0 || to_come || job.progress.recovery_point >= moment || executor.now() >= end)
      co_return id;
    CO_ASSIGN_OR_RETURN(const sql::JobRequest request,
                        co_await sql::read_job_request(&context->client, id, cancel));
    if (request != sql::JobRequest::kRun) co_return id;
    if (!asked) CO_RETURN_IF_ERROR(co_await sql::in_transaction(&context->client, &ask, cancel));
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, sql::kJobPollInterval, cancel));
  }
}

}  // namespace quorate::backup
