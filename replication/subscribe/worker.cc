#include "replication/subscribe/worker.h"

#include "replication/send/positions.h"
#include "replication/subscribe/errors.h"
#include "runtime/contain.h"
#include "sql/jobs/last_recovery.h"
#include "values/functions/text/quote.h"

namespace quorate::replication {

using runtime::Task;

constexpr runtime::Duration kSubscriptionLookInterval = std::chrono::milliseconds(200);
constexpr uint64_t kLooksPerProgress = 5;

// If an earlier release has stored none, the names that the tables have now must do.
Task<Status> SubscriptionWorker::read_names(const sql::SubscriptionRows* rows) {
  CO_ASSIGN_OR_RETURN(names_, co_await rows->names());
  if (!names_.tables.empty()) co_return Status();
  const sql::CatalogPtr catalog = context_.services.catalog.last_known();
  for (const auto& entry : tables_) names_.add(*catalog, entry.first);
  co_return rows->put(names_);
}

// The new generation stops the commits of any earlier worker (safety: applied-once).
Task<Status> SubscriptionWorker::take_over(txn::Transaction* txn) {
  const sql::SubscriptionRows rows(txn, oid_);
  CO_ASSIGN_OR_RETURN(state_, co_await rows.lock());
  if (state_.job != job_.claim.id) co_return Status();
  CO_ASSIGN_OR_RETURN(tables_, co_await rows.tables());
  CO_RETURN_IF_ERROR(co_await read_names(&rows));
  CO_ASSIGN_OR_RETURN(const sql::StoredJob stored, co_await sql::claimed_job(txn, job_.claim));
  earlier_ = stored.progress;
  // This tells the runner that the job has no end.
  CO_RETURN_IF_ERROR(co_await sql::answer_job(txn, job_.claim, stored.record.specification));
  ++state_.generation;
  state_.copying = 0;
  co_return rows.put(state_);
}

Task<Status> SubscriptionWorker::disable(txn::Transaction* txn) {
  const sql::SubscriptionRows rows(txn, oid_);
  CO_ASSIGN_OR_RETURN(state_, co_await rows.lock());
  if (state_.job != job_.claim.id) co_return Status();
  ++state_.generation;
  state_.job = 0;
  state_.pid = 0;
  co_return rows.put(state_);
}

Task<Status> SubscriptionWorker::copy_table(ApplySession* session, Publisher* publisher,
                                            sql::SubscribedTable* table) {
  sql::PublishedName name;
  {
    const sql::CatalogPtr catalog = context_.services.catalog.last_known();
    const sql::TablePtr own = catalog->table(table->table);
    if (own == nullptr) co_return Status();
    name = {catalog->schema(own->schema)->name, own->name};
  }
  copying_ = name.schema + "." + name.name;
  const ApplySession::StateChange show = [table](sql::SubscriptionState& state) {
    state.copying = table->needs_copy ? table->table : 0;
  };
  CO_RETURN_IF_ERROR(co_await session->commit(&show));
  CO_ASSIGN_OR_RETURN(const Publisher::Copy copy, co_await publisher->begin_copy(name));
  // The stream has dropped this table's changes so far.
  if (copy.snapshot < state_.position)
    co_return unavailable("the publisher's snapshot is older than the subscription's position");
  const std::string text =
      fmt::format("COPY {} {} FROM STDIN", qualified_name(name),
                  copy.columns.empty() ? "" : fmt::format("({})", copy.columns));
  const Status copied = co_await session->run(text, &publisher->client());
  if (!copied.ok())
    co_return with_detail_line(
        copied, copied.fields().where.empty() ? "COPY " + copying_ : copied.fields().where);
  table->needs_copy = false;
  table->copied_at = copy.snapshot;
  CO_RETURN_IF_ERROR(co_await session->commit(&show, table));
  ++progress_.commits;
  copying_.clear();
  co_return co_await publisher->end_copy(&copy);
}

// Only stored positions are confirmed. So a slot that is ahead has served somebody else, such as a
// copy of this cluster, or was made anew.
Task<Status> SubscriptionWorker::check_slot(Publisher* publisher) {
  CO_ASSIGN_OR_RETURN(const Lsn slot, co_await publisher->slot_position());
  if (state_.slot_is_new) state_.position = std::max(state_.position, slot);
  if (slot <= state_.position) co_return Status();
  co_return failed_precondition(
      fmt::format("replication slot \"{}\" is at {}, but changes are applied only up to {}",
                  state_.slot, lsn_text(slot), lsn_text(state_.position)))
      .with_detail(
          "To go on without those in between, name the slot again with ALTER SUBSCRIPTION ... SET "
          "(slot_name = ...).");
}

// A recovery may have lost a table's rows and kept the position, so that the publisher would never
// send them again (safety: recover-marked).
Status SubscriptionWorker::check_recovery() const {
  const sql::CatalogPtr catalog = context_.services.catalog.last_known();
  for (const auto& [oid, subscribed] : tables_) {
    const sql::TablePtr table = catalog->table(oid);
    if (table == nullptr || subscribed.version >= recovered_) continue;
    const std::string name = sql::quoted_identifier(subscription_->name);
    return failed_precondition(fmt::format("table \"{}.{}\" may lack changes, because {}",
                                           catalog->schema(table->schema)->name, table->name,
                                           kLostByRecovery))
        .with_detail(
            fmt::format("Run DROP SUBSCRIPTION {0}, truncate its tables, and create it again. To "
                        "go on with the "
                        "tables as they are, run ALTER SUBSCRIPTION {0} SET (slot_name = '{1}').",
                        name, state_.slot));
  }
  return Status();
}

Task<Status> SubscriptionWorker::work() {
  CO_ASSIGN_OR_RETURN(recovered_, co_await sql::last_recovery(&client_, job_.cancel));
  CO_RETURN_IF_ERROR(check_recovery());
  runtime::TaskScope scope(*context_.env.executor);
  scope.spawn(watch());
  const runtime::CancelToken stop = stop_.token();
  const sql::PublisherRequest about{.subscription = subscription_->name,
                                    .connection = subscription_->connection,
                                    .slot = state_.slot,
                                    .publications = subscription_->publications};
  Publisher publisher(context_, about, stop);
  CO_ASSIGN_OR_RETURN(sql::CatalogPtr catalog, co_await context_.services.catalog.acquire(stop));
  if (catalog->object(subscription_->oid) == nullptr) co_return subscription_changed();
  const char* const encoding = sql::database_by_oid(*catalog, subscription_->parent)->encoding();
  catalog.reset();
  CO_RETURN_IF_ERROR(co_await publisher.connect(encoding));
  CO_RETURN_IF_ERROR(co_await publisher.log_end(state_.position));
  ApplySession session(context_, subscription_, state_.generation, recovered_, &stop_);
  CO_RETURN_IF_ERROR(co_await session.open());
  for (auto& entry : tables_)
    if (entry.second.needs_copy)
      CO_RETURN_IF_ERROR(co_await copy_table(&session, &publisher, &entry.second));
  CO_RETURN_IF_ERROR(co_await check_slot(&publisher));
  CO_ASSIGN_OR_RETURN(const Lsn log_end, co_await publisher.log_end(state_.position));
  CO_RETURN_IF_ERROR(co_await publisher.begin_stream(state_.position, subscription_->binary));
  Applier applier(context_, session, publisher.client(), state_, tables_, names_, &progress_);
  co_return co_await applier.run(log_end, stop);
}

Task<Status> SubscriptionWorker::save_progress(txn::Transaction* txn) {
  sql::JobProgress progress = earlier_;
  progress.phase = copying_.empty() ? "streaming" : "copying " + copying_;
  progress.done += progress_.commits;
  progress.rows += progress_.changes;
  if (progress_.applied_until > 0) {
    const int64_t wall = progress_.applied_until - protocol_time(0);
    progress.recovery_point = std::min(client_.now(), client_.clock_offsets()->timestamp_at(wall));
  }
  return sql::save_job_progress(txn, job_.claim, std::move(progress));
}

Task<Status> SubscriptionWorker::look() {
  const auto txn = sql::begin_reading_jobs(&client_, job_.cancel);
  const sql::SubscriptionRows rows(txn.get(), oid_);
  CO_ASSIGN_OR_RETURN(const sql::SubscriptionState now, co_await rows.read());
  // REASSIGN OWNED changes only the catalog.
  const sql::ObjectPtr described = context_.services.catalog.last_known()->object(oid_);
  altered_ = now.generation != state_.generation || described == nullptr ||
             described->ownership.owner != subscription_->ownership.owner;
  // An idle subscription commits nothing, so no commit would find this out.
  CO_ASSIGN_OR_RETURN(const Timestamp recovered,
                      co_await sql::last_recovery(&client_, job_.cancel));
  altered_ |= recovered != recovered_;
  co_return Status();
}

Task<void> SubscriptionWorker::watch() {
  const sql::TransactionBody save = std::bind_front(&SubscriptionWorker::save_progress, this);
  for (uint64_t looks = 0; !altered_; ++looks) {
    const Status slept =
        co_await runtime::sleep_for(*context_.env.executor, kSubscriptionLookInterval, job_.cancel);
    if (!slept.ok()) break;
    // Its read would wait for the commit, and abort a slow one. The commit checks the generation.
    if (!progress_.is_committing) {
      auto looking = runtime::contained(&context_.env, "watching a subscription", look());
      (void)co_await looking;
    }
    // Until then the last error stays to be seen.
    if (looks % kLooksPerProgress != 0 || (progress_.commits == 0 && copying_.empty())) continue;
    auto saving = runtime::contained(&context_.env, "saving a subscription's progress",
                                     sql::in_transaction(&client_, &save, job_.cancel));
    (void)co_await saving;
  }
  stop_.cancel(altered_ ? subscription_changed() : job_.cancel.status());
}

Task<Status> SubscriptionWorker::note_failure(Status failure, txn::Transaction* txn) {
  const sql::SubscriptionRows rows(txn, oid_);
  CO_ASSIGN_OR_RETURN(sql::SubscriptionState now, co_await rows.lock());
  altered_ |= now.generation != state_.generation;
  if (altered_) co_return Status();
  now.pid = 0;
  if (job_.cancel.cancelled()) co_return rows.put(now);
  ++(copying_.empty() ? now.apply_errors : now.copy_errors);
  CO_RETURN_IF_ERROR(rows.put(now));
  CO_RETURN_IF_ERROR(co_await save_progress(txn));
  CO_ASSIGN_OR_RETURN(sql::StoredJob job, co_await sql::claimed_job(txn, job_.claim));
  job.progress.setback = failure;
  CO_RETURN_IF_ERROR(sql::put_job(txn, job));
  if (sql::is_passing(failure) || subscription_->disable_on_error) co_return Status();
  co_return co_await sql::pause_job(txn, job_.claim.id);
}

Task<Result<bool>> SubscriptionWorker::run() {
  const sql::TransactionBody start = std::bind_front(&SubscriptionWorker::take_over, this);
  Status failure = co_await sql::in_transaction(&client_, &start, job_.cancel);
  if (failure.ok()) failure = co_await context_.services.catalog.catch_up(job_.cancel);
  if (!failure.ok()) co_return as_passing(failure);
  subscription_ = sql::object_as<sql::SubscriptionDescriptor>(
      context_.services.catalog.last_known()->object(oid_));
  if (state_.job != job_.claim.id) co_return false;
  if (subscription_ == nullptr) co_return subscription_changed();
  auto working = runtime::contained(&context_.env, "a subscription", work());
  failure = co_await working;
  // Memory and disk space come back. An internal error ends its session; the next may not meet it.
  if (failure.sqlstate().view().starts_with("53") || failure.sqlstate().view() == "XX000")
    failure = as_passing(failure);
  const sql::TransactionBody note =
      std::bind_front(&SubscriptionWorker::note_failure, this, failure);
  const runtime::CancelToken never;
  const Status noted = co_await sql::in_transaction(&client_, &note, never);
  CO_RETURN_IF_ERROR(job_.cancel.status());
  if (altered_) co_return true;
  context_.errors.add();
  if (!noted.ok() || sql::is_passing(failure)) co_return as_passing(failure);
  context_.env.log.warning("subscription {} has stopped, see job {}: {}",
                           sql::logged_text(subscription_->name), job_.claim.id,
                           sql::logged_text(failure.message()));
  co_return subscription_->disable_on_error ? failure : as_passing(failure);
}

}  // namespace quorate::replication
