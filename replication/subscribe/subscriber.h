// A node's side of subscriptions: it runs their jobs, and asks publishers for their statements.
#pragma once

#include <set>

#include "replication/subscribe/context.h"
#include "sql/context/publishers.h"
#include "sql/jobs/job_runner.h"

namespace quorate::replication {

class Subscriber final : public sql::JobWorker {
 public:
  Subscriber(SubscriberContext context, sql::JobRunner& jobs) : context(std::move(context)) {
    jobs.add(sql::JobType::kSubscription, this);
  }

  runtime::Task<Result<sql::PublisherAnswer>> ask(sql::PublisherRequest request,
                                                  runtime::CancelToken cancel);
  runtime::Task<Status> run(const sql::JobRun* job) override;
  runtime::Task<Status> undo(const sql::JobRun* job) override;

  SubscriberContext context;

 private:
  runtime::Task<Status> measure_lag();

  std::set<uint64_t> jobs_;  // that have run here, and may still be this node's
  Counter& lag_ =
      context.env.metrics->counter("quorate_subscription_lag_seconds",
                                   "How far the slowest subscription of this node is behind");
  runtime::TaskScope scope_{*context.env.executor};
};

}  // namespace quorate::replication
