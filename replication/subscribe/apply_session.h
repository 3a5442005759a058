// The session in which a subscription writes: its owner's, as a replica, at READ COMMITTED.
#pragma once

#include "pgwire/client/client.h"
#include "replication/subscribe/context.h"
#include "sql/catalog/subscription.h"
#include "sql/jobs/subscription_state.h"
#include "sql/session/session_impl.h"

namespace quorate::replication {

// kCancelled.
Status subscription_changed();

class ApplySession {
 public:
  using StateChange = std::function<void(sql::SubscriptionState&)>;

  // `generation` and `recovered` are the state's generation and sql::last_recovery() when this
  // worker started. Its statements end with `stop`, which pg_terminate_backend() cancels.
  ApplySession(const SubscriberContext& context, sql::SubscriptionPtr subscription,
               uint64_t generation, Timestamp recovered, runtime::CancelSource* stop);
  ~ApplySession();
  runtime::Task<Status> open();

  // These begin a transaction unless one is open. COPY FROM STDIN reads what `source` is sent.
  runtime::Task<Status> run(std::string text, pgwire::Client* source = nullptr);
  runtime::Task<Status> run(const sql::SessionImpl::Work* work);
  // With a change of the state, and only if that is still of this generation (safety: applied-once)
  // and the cluster has not been recovered meanwhile.
  runtime::Task<Status> commit(const StateChange* change,
                               const sql::SubscribedTable* copied = nullptr);
  runtime::Task<Status> rollback();

  const sql::SubscriptionDescriptor& subscription() const { return *subscription_; }
  // For the next commit: when the publisher committed it. Change streams show that time. 0: none.
  int64_t origin_time = 0;

 private:
  class Sink;
  runtime::Task<Status> begin();
  runtime::Task<Status> query(std::string_view text);
  runtime::Task<Status> store_state(const StateChange* change, const sql::SubscribedTable* copied,
                                    sql::SessionContext* session);

  const SubscriberContext& context_;
  const sql::SubscriptionPtr subscription_;
  const uint64_t generation_;
  const Timestamp recovered_;
  runtime::CancelSource* const stop_;
  const pgwire::CancelKey key_;
  const std::unique_ptr<Sink> sink_;
  std::unique_ptr<sql::SessionImpl> session_;
  runtime::CancelHook on_stop_;
};

}  // namespace quorate::replication
