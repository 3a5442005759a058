// One run of a subscription's job, over one connection: it copies the tables that need it, each in
// one transaction, and then follows the stream.
#pragma once

#include "replication/subscribe/applier.h"
#include "replication/subscribe/publisher.h"
#include "sql/jobs/job_runner.h"

namespace quorate::replication {

class SubscriptionWorker {
 public:
  SubscriptionWorker(const SubscriberContext& context, const sql::JobRun& job,
                     sql::Oid subscription)
      : context_(context), job_(job), oid_(subscription) {}

  // True: the subscription was altered, and a new worker is due. False: the job is no longer its own.
  // An error that will not pass pauses the job, or with disable_on_error fails it.
  runtime::Task<Result<bool>> run();
  // Of a job that has failed or was cancelled.
  runtime::Task<Status> disable(txn::Transaction* txn);

 private:
  runtime::Task<Status> take_over(txn::Transaction* txn);
  runtime::Task<Status> read_names(const sql::SubscriptionRows* rows);
  runtime::Task<Status> work();
  Status check_recovery() const;
  runtime::Task<Status> copy_table(ApplySession* session, Publisher* publisher,
                                   sql::SubscribedTable* table);
  runtime::Task<Status> check_slot(Publisher* publisher);
  runtime::Task<void> watch();
  runtime::Task<Status> look();
  runtime::Task<Status> save_progress(txn::Transaction* txn);
  runtime::Task<Status> note_failure(Status failure, txn::Transaction* txn);

  const SubscriberContext& context_;
  txn::Client& client_ = context_.services.client;
  const sql::JobRun& job_;
  const sql::Oid oid_;
  sql::SubscriptionPtr subscription_;
  sql::SubscriptionState state_;  // at the start
  Timestamp recovered_;           // sql::last_recovery() at the start
  sql::SubscribedTables tables_;
  sql::SubscribedNames names_;
  sql::JobProgress earlier_;
  ApplyProgress progress_;
  std::string copying_;  // the table's name
  bool altered_ = false;
  runtime::CancelSource stop_;
};

}  // namespace quorate::replication
