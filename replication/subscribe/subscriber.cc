#include "replication/subscribe/subscriber.h"

#include "replication/subscribe/worker.h"
#include "runtime/contain.h"
#include "sql/jobs/periodic.h"

namespace quorate::replication {

using runtime::Task;

Task<Result<sql::PublisherAnswer>> Subscriber::ask(sql::PublisherRequest request,
                                                   runtime::CancelToken cancel) {
  Publisher publisher(context, std::move(request), std::move(cancel));
  auto asking = runtime::contained(&context.env, "asking a publisher", publisher.answer());
  Result<sql::PublisherAnswer> answer = co_await asking;
  // Nothing is wrong with this cluster, or with the client's connection.
  if (const Status& error = answer.status(); error.code() == StatusCode::kUnavailable)
    co_return failed_precondition(error.message(), error.sqlstate())
        .with_detail(error.fields().detail)
        .with_hint(error.fields().hint);
  co_return std::move(answer);
}

// It also rises while a job is paused or held up.
Task<Status> Subscriber::measure_lag() {
  txn::Client& client = context.services.client;
  const std::set<uint64_t> jobs = jobs_;
  const Timestamp now = client.now();
  Timestamp oldest = now;
  for (const uint64_t id : jobs) {
    const auto txn = sql::begin_reading_jobs(&client, {});
    CO_ASSIGN_OR_RETURN(const auto job, co_await sql::find_job(txn.get(), id));
    if (!job || job->record.has_ended() || job->record.node != context.services.catalog.node())
      jobs_.erase(id);
    else
      oldest = std::min(oldest, job->progress.recovery_point ? job->progress.recovery_point
                                                             : job->record.started);
  }
  lag_.set((now.micros() - oldest.micros()) / 1'000'000);
  co_return Status();
}

Task<Status> Subscriber::run(const sql::JobRun* job) {
  jobs_.insert(job->claim.id);
  if (scope_.size() == 0)
    scope_.spawn(sql::run_periodically(&context.env, {.name = "measuring the lag of subscriptions",
                                                      .interval = std::chrono::seconds(2),
                                                      .round = [this] { return measure_lag(); }}));
  sql::Oid subscription = 0;
  CO_RETURN_IF_ERROR(decode(job->job.record.specification, subscription));
  for (bool again = true; again;) {
    SubscriptionWorker worker(context, *job, subscription);
    CO_ASSIGN_OR_RETURN(again, co_await worker.run());
  }
  co_return Status();
}

Task<Status> Subscriber::undo(const sql::JobRun* job) {
  sql::Oid subscription = 0;
  CO_RETURN_IF_ERROR(decode(job->job.record.specification, subscription));
  SubscriptionWorker worker(context, *job, subscription);
  const sql::TransactionBody disable = std::bind_front(&SubscriptionWorker::disable, &worker);
  co_return co_await sql::in_transaction(job->claim.client, &disable, job->cancel);
}

}  // namespace quorate::replication
