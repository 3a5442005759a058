#include "sql/jobs/job_control.h"

#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "runtime/contain.h"
#include "sql/catalog/reserved_tables.h"
#include "sql/jobs/job_table.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr char kJobRequestFormat = 1;

Bytes job_request_key(uint64_t id) {
  Bytes key = range::keys::index_prefix(reserved_table::kJobRequests, IndexId(1));
  put_ordered_u64(id, key);
  return key;
}

Bytes job_request_value(JobRequest request) {
  return {kJobRequestFormat, static_cast<char>(request)};
}

struct StoredRequest {
  JobRequest request = JobRequest::kRun;
  Timestamp version;
};

Task<Result<StoredRequest>> get_job_request(txn::Transaction* txn, uint64_t id) {
  std::vector<Bytes> keys(1, job_request_key(id));
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), options));
  if (!found.present(0)) co_return StoredRequest{JobRequest::kRun, found.ts(0)};
  const BytesView value = found.value(0);
  if (value.size() != 2 || value[0] != kJobRequestFormat ||
      static_cast<JobRequest>(value[1]) > JobRequest::kCancel)
    co_return internal_error("the request of job " + std::to_string(id) + " cannot be read");
  co_return StoredRequest{static_cast<JobRequest>(value[1]), found.ts(0)};
}

// It reads the record, so no request is left behind by a job that ends meanwhile.
Task<Status> write_request_in(const JobOrder* order, txn::Transaction* txn) {
  const std::string name = "job " + std::to_string(order->id);
  CO_ASSIGN_OR_RETURN(const auto general, co_await find_job(txn, order->id));
  std::optional<Job> job;
  if (general) job = general->record.as_job();
  for (size_t i = 0; !job && i < order->kinds.size(); ++i) {
    CO_ASSIGN_OR_RETURN(job, co_await order->kinds[i]->find(txn, order->id));
  }
  if (!job) co_return no_such_job(order->id);
  CO_RETURN_IF_ERROR(order->check(*job));
  if (general && general->record.has_ended()) co_return not_found(name + " has ended");
  if (job->abandoned && order->request != JobRequest::kCancel)
    co_return failed_precondition(name + " is being undone");
  CO_ASSIGN_OR_RETURN(const StoredRequest stored, co_await get_job_request(txn, order->id));
  if (stored.request == order->request) co_return Status();
  if (stored.request == JobRequest::kCancel)
    co_return failed_precondition(name + " is being canceled",
                                  sqlstate::kObjectNotInPrerequisiteState);
  const Bytes key = job_request_key(order->id);
  if (order->request == JobRequest::kRun) co_return txn->remove(key, stored.version);
  co_return txn->put(key, job_request_value(order->request), range::kAllColumns, stored.version);
}

}  // namespace

Status job_cancelled() { return cancelled("canceling job due to user request"); }

Status no_such_job(uint64_t id) {
  return not_found("job " + std::to_string(id) + " does not exist");
}

std::string_view job_state_name(JobRequest request) {
  constexpr std::string_view kNames[] = {"running", "paused", "canceling"};
  return kNames[static_cast<size_t>(request)];
}

Task<Result<JobRequest>> read_job_request(txn::Client* client, uint64_t id,
                                          runtime::CancelToken cancel) {
  const auto txn = begin_reading_jobs(client, cancel);
  CO_ASSIGN_OR_RETURN(const StoredRequest stored, co_await get_job_request(txn.get(), id));
  co_return stored.request;
}

Status remove_job_request(txn::Transaction* txn, uint64_t id) {
  return txn->remove(job_request_key(id), std::nullopt);
}

Task<Status> pause_job(txn::Transaction* txn, uint64_t id) {
  CO_ASSIGN_OR_RETURN(const StoredRequest stored, co_await get_job_request(txn, id));
  if (stored.request != JobRequest::kRun) co_return Status();
  co_return txn->put(job_request_key(id), job_request_value(JobRequest::kPause), range::kAllColumns,
                     stored.version);
}

Task<Status> write_job_request(txn::Client* client, const JobOrder* order) {
  const TransactionBody body = std::bind_front(write_request_in, order);
  co_return co_await in_transaction(client, &body, order->cancel);
}

JobControl::JobControl(txn::Client& client, uint64_t id, runtime::CancelToken cancel)
    : scope_(*client.env().executor) {
  scope_.spawn(poll(&client, id, std::move(cancel)));
}

Task<void> JobControl::poll(txn::Client* client, uint64_t id, runtime::CancelToken cancel) {
  runtime::Env& env = client->env();
  Status stop;
  while (stop.ok()) {
    stop = co_await runtime::sleep_for(*env.executor, kJobPollInterval, cancel);
    if (!stop.ok()) break;
    auto reading =
        runtime::contained(&env, "reading a job's request", read_job_request(client, id, cancel));
    const Result<JobRequest> request = co_await reading;
    if (!request.ok() || *request == JobRequest::kRun) continue;
    seen_ = *request;
    stop = seen_ == JobRequest::kCancel ? job_cancelled() : cancelled("the job is paused");
  }
  stop_.cancel(std::move(stop));
}

}  // namespace quorate::sql
