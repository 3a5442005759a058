#include "replication/subscribe/apply_session.h"

#include "pgwire/cancel_registry.h"
#include "runtime/sync.h"
#include "sql/catalog/origins.h"
#include "sql/jobs/last_recovery.h"
#include "sql/session/discarding_sink.h"

namespace quorate::replication {

using runtime::Task;

namespace {

constexpr size_t kCopyPieceBytes = 64u << 10;

// Whatever the defaults of the cluster, the database and the role are.
constexpr std::pair<const char*, const char*> kApplySettings[] = {
    {"session_replication_role", "replica"},
    {"search_path", ""},
    {"row_security", "off"},
    {"datestyle", "ISO"},
    {"intervalstyle", "postgres"},
    {"statement_timeout", "0"},
    {"lock_timeout", "0"},
    {"log_statement", "none"}};

// A session logs in by name, so it may miss its database.
Status database_renamed_at_login() {
  return unavailable("the database was renamed while the subscription started");
}

Task<Status> become_replica(sql::SubscriptionPtr subscription, sql::SessionContext* session) {
  if (session->state.own_database != subscription->parent) co_return database_renamed_at_login();
  session->state.origin.name = sql::origin_of_subscription(subscription->oid);
  CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
  const sql::SessionRoles::Switch as_superuser(session->roles, sql::kPostgresRole);
  for (const auto& setting : kApplySettings)
    CO_RETURN_IF_ERROR(
        session->settings.set(setting.first, std::string_view(setting.second), false));
  session->settings.commit();
  co_return Status();
}

}  // namespace

// Feeds COPY FROM STDIN from the publisher.
class ApplySession::Sink final : public sql::DiscardingSink {
 public:
  pgwire::Client* source = nullptr;
  runtime::CancelToken cancel;

  Task<Status> copy_in_begin(bool, size_t) override {
    co_return source != nullptr ? Status() : unimplemented("COPY FROM STDIN in a subscription");
  }
  Task<Result<std::optional<BytesView>>> copy_in_read() override {
    co_await runtime::yield(*source->env().executor);
    CO_ASSIGN_OR_RETURN(std::optional<BytesView> row, co_await source->read_copy(cancel));
    if (!row || row->size() >= kCopyPieceBytes) co_return row;
    for (piece_.clear(); row; row = source->take_copy())
      if (piece_.append(*row).size() >= kCopyPieceBytes) break;
    co_return std::optional<BytesView>(piece_);
  }
  void copy_in_end() override { source = nullptr; }

 private:
  Bytes piece_;
};

Status subscription_changed() { return cancelled("the subscription has changed"); }

ApplySession::ApplySession(const SubscriberContext& context, sql::SubscriptionPtr subscription,
                           uint64_t generation, Timestamp recovered, runtime::CancelSource* stop)
    : context_(context),
      subscription_(std::move(subscription)),
      generation_(generation),
      recovered_(recovered),
      stop_(stop),
      key_(context.pids->reserve()),
      sink_(std::make_unique<Sink>()) {
  sink_->cancel = stop->token();
}

ApplySession::~ApplySession() { context_.pids->release(key_); }

Task<Status> ApplySession::open() {
  CO_ASSIGN_OR_RETURN(sql::CatalogPtr catalog,
                      co_await context_.services.catalog.acquire(sink_->cancel));
  if (catalog->object(subscription_->oid) == nullptr) co_return subscription_changed();
  sql::SessionOptions options;
  options.user = sql::role_name(*catalog, subscription_->ownership.owner);
  const sql::DatabaseDescriptor& database = *sql::database_by_oid(*catalog, subscription_->parent);
  options.database = database.name;
  options.settings.emplace_back("client_encoding", database.encoding());
  catalog.reset();
  options.backend_pid = static_cast<int32_t>(key_.pid);
  options.settings.emplace_back("application_name", subscription_->name);
  options.terminate = [this] { stop_->cancel(cancelled("the worker was terminated")); };
  session_ = std::make_unique<sql::SessionImpl>(&context_.services, options, sql::MovedSession());
  const auto cancel = [](void* self) {
    const auto* own = static_cast<ApplySession*>(self);
    own->session_->cancel(own->stop_->token().status());
  };
  (void)on_stop_.hook(stop_->token(), cancel, this);
  const Status started = co_await session_->start(options, subscription_->ownership.owner);
  if (started.sqlstate() == sqlstate::kInvalidCatalogName) co_return database_renamed_at_login();
  CO_RETURN_IF_ERROR(started);
  const sql::SessionImpl::Work work = std::bind_front(become_replica, subscription_);
  co_return co_await session_->run_work(&work, sink_.get());
}

Task<Status> ApplySession::query(std::string_view text) {
  return session_->run_query(text, sink_.get());
}

Task<Status> ApplySession::begin() {
  if (session_->transaction_status() == 'I')
    CO_RETURN_IF_ERROR(co_await query("BEGIN ISOLATION LEVEL READ COMMITTED, READ WRITE"));
  CHECK(session_->transaction_status() == 'T');
  co_return stop_->token().status();
}

Task<Status> ApplySession::run(std::string text, pgwire::Client* source) {
  CO_RETURN_IF_ERROR(co_await begin());
  sink_->source = source;
  co_return co_await query(text);
}

Task<Status> ApplySession::run(const sql::SessionImpl::Work* work) {
  CO_RETURN_IF_ERROR(co_await begin());
  co_return co_await session_->run_work(work, sink_.get());
}

Task<Status> ApplySession::store_state(const StateChange* change,
                                       const sql::SubscribedTable* copied,
                                       sql::SessionContext* session) {
  CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
  CO_RETURN_IF_ERROR(co_await session->block.need_txn());
  session->block.begin_statement();
  const sql::SubscriptionRows rows(session->transaction.txn.get(), subscription_->oid);
  CO_ASSIGN_OR_RETURN(sql::SubscriptionState state, co_await rows.lock());
  if (state.generation != generation_ &&
      !context_.services.client.planted.has<"applier_unfenced">())
    co_return subscription_changed();
  CO_ASSIGN_OR_RETURN(const Timestamp recovered,
                      co_await sql::last_recovery(&context_.services.client, sink_->cancel));
  if (recovered != recovered_) co_return unavailable("the cluster has been recovered");
  state.pid = static_cast<int32_t>(key_.pid);
  (*change)(state);
  session->state.origin.lsn = state.position;
  session->state.origin.committed = std::exchange(origin_time, 0);
  if (copied != nullptr) CO_RETURN_IF_ERROR(rows.put(*copied));
  session->block.end_statement();
  co_return rows.put(state);
}

Task<Status> ApplySession::commit(const StateChange* change, const sql::SubscribedTable* copied) {
  if (context_.services.client.planted.has<"position_stored_apart">())
    CO_RETURN_IF_ERROR(co_await query("COMMIT"));
  const sql::SessionImpl::Work work =
      std::bind_front(&ApplySession::store_state, this, change, copied);
  CO_RETURN_IF_ERROR(co_await run(&work));
  co_return co_await query("COMMIT");
}

Task<Status> ApplySession::rollback() { return query("ROLLBACK"); }

}  // namespace quorate::replication
