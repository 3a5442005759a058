#include "sql/context/transaction_block.h"

#include "base/mark.h"
#include "sql/catalog/origins.h"
#include "sql/catalog/types.h"
#include "sql/context/change_recorder.h"
#include "sql/context/context.h"
#include "sql/context/staleness.h"
#include "sql/schema/published_tables.h"
#include "values/types/user_oid.h"

namespace quorate::sql {

using runtime::Task;

namespace {

std::string_view isolation_name(range::Isolation i) {
  switch (i) {
    case range::Isolation::kSerializable:
      return "serializable";
    case range::Isolation::kRepeatableRead:
      return "repeatable read";
    case range::Isolation::kReadCommitted:
      return "read committed";
  }
  UNREACHABLE("isolation level");
}

}  // namespace

Status in_failed_block() {
  return failed_precondition(
      "current transaction is aborted, commands ignored until end of transaction block",
      sqlstate::kInFailedSqlTransaction);
}

Status outside_of_block(std::string_view what) {
  return Status(StatusCode::kFailedPrecondition, sqlstate::kNoActiveSqlTransaction,
                std::string(what) + " can only be used in transaction blocks");
}

// --- statements ---

Task<Status> TransactionBlock::need_txn() {
  if (t_.txn != nullptr) {
    if (s_.versions.catalog_fits()) co_return Status();
    co_return co_await s_.versions.fit_catalog();
  }
  if (t_.catalog_unleased) {
    t_.modes.read_only = true;
    show_modes();
  }
  const Settings::Typed& t = s_.settings.typed();
  txn::TxnOptions options;
  options.isolation = t_.modes.isolation.value_or(t.default_isolation);
  options.read_only = t_.modes.read_only.value_or(t.default_read_only);
  options.as_of = t_.modes.as_of;
  if (options.as_of) options.read_from = past_read_from(s_);
  options.lock_timeout_ms = static_cast<uint64_t>(t.lock_timeout_ms);
  options.obstacle = &obstacle_;
  options.fence = &s_.versions;
  options.interactive = t_.block != Block::kNone;
  options.may_infer_keys = t.guess_writes && !s_.state.reads_free_keys;
  t_.txn = s_.node.client.begin(options);
  t_.charged_round_trips = 0;
  if (s_.is_traced()) s_.tracer.attach_trace();
  t_.time_fixed = true;
  if (t_.block == Block::kExplicit) {
    const WaitScope wait(s_.statement.waiting, wait_event::kAdmission);
    Status s = co_await t_.txn->admit(s_.cancel);
    if (!s.ok()) {
      t_.txn.reset();
      co_return s;
    }
  }
  if (t_.writer == nullptr) CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
  if (s_.versions.catalog_fits()) co_return Status();
  co_return co_await s_.versions.fit_catalog();
}

Status TransactionBlock::borrow_txn(BytesView image) {
  t_.txn = s_.node.client.begin({.obstacle = &obstacle_, .fence = &s_.versions});
  return t_.txn->borrow(image);
}

void TransactionBlock::begin_statement() {
  s_.statement.seen_activity.reset();
  ++t_.begun;
  if (t_.modes.stale) t_.txn->move_as_of(*t_.modes.as_of);
  t_.txn->begin_statement();
  if (s_.is_traced()) s_.tracer.attach_trace();
  t_.txn->set_cancel(s_.cancel);
  if (t_.in_block())
    t_.txn->set_lock_timeout_ms(static_cast<uint64_t>(s_.settings.typed().lock_timeout_ms));
}

void TransactionBlock::end_statement() {
  ++t_.statements;
  t_.txn->note_results_seen();
}

void TransactionBlock::begin_implicit() {
  if (t_.block == Block::kNone) t_.block = Block::kImplicit;
}

void TransactionBlock::begin_explicit() {
  t_.block = Block::kExplicit;
  if (!std::exchange(t_.time_fixed, true)) s_.eval.io.transaction_micros = s_.eval.statement_micros;
}

Status TransactionBlock::check_modes(const TransactionModes& modes) const {
  const auto refused = [](const char* message) {
    return failed_precondition(message, sqlstate::kActiveSqlTransaction);
  };
  const bool queried = t_.txn != nullptr && t_.statements > 0;
  const bool nested = !t_.savepoints.empty();
  if (modes.isolation && t_.txn != nullptr && t_.txn->isolation() != *modes.isolation) {
    if (queried) return refused("SET TRANSACTION ISOLATION LEVEL must be called before any query");
    if (nested)
      return refused("SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction");
  }
  if (modes.read_only.value_or(true)) return Status();
  if (t_.modes.as_of && !t_.modes.stale)
    return refused("an AS OF SYSTEM TIME transaction cannot be set read-write");
  if (!t_.modes.read_only.value_or(s_.settings.typed().default_read_only)) return Status();
  if (nested)
    return refused("cannot set transaction read-write mode inside a read-only transaction");
  if (queried) return refused("transaction read-write mode must be set before any query");
  return Status();
}

Status TransactionBlock::set_modes(const TransactionModes& modes) {
  RETURN_IF_ERROR(check_modes(modes));
  // A savepoint may have begun it in the modes of that time. It has done nothing since.
  if (t_.txn != nullptr && t_.statements == 0 && t_.savepoints.empty() &&
      (modes.isolation.value_or(t_.txn->isolation()) != t_.txn->isolation() ||
       (modes.read_only == false && t_.txn->read_only()))) {
    if (t_.has_writes() || !s_.portals.open.empty())
      return failed_precondition("SET TRANSACTION must be called before any query",
                                 sqlstate::kActiveSqlTransaction);
    t_.txn.reset();
  }
  if (modes.isolation) {
    t_.modes.isolation = modes.isolation;
    t_.modes.level_named = true;
    t_.modes.uncommitted = modes.uncommitted;
  }
  if (modes.read_only) t_.modes.read_only = modes.read_only;
  if (modes.deferrable) t_.modes.deferrable = modes.deferrable;
  return Status();
}

void TransactionBlock::fix_modes() {
  const Settings::Typed& t = s_.settings.typed();
  if (!t_.modes.read_only) t_.modes.read_only = t.default_read_only;
  if (!t_.modes.deferrable) t_.modes.deferrable = t.default_deferrable;
  if (t_.modes.isolation) return;
  t_.modes.isolation = t_.txn != nullptr ? t_.txn->isolation() : t.default_isolation;
  t_.modes.uncommitted = t.default_uncommitted;
}

void TransactionBlock::show_modes() {
  const Settings::Typed& t = s_.settings.typed();
  const bool uncommitted = t_.modes.isolation ? t_.modes.uncommitted : t.default_uncommitted;
  s_.settings.force(
      "transaction_isolation",
      uncommitted ? "read uncommitted"
                  : std::string(isolation_name(t_.modes.isolation.value_or(t.default_isolation))));
  s_.settings.force("transaction_read_only",
                    t_.modes.read_only.value_or(t.default_read_only) ? "on" : "off");
  s_.settings.force("transaction_deferrable",
                    t_.modes.deferrable.value_or(t.default_deferrable) ? "on" : "off");
}

// After a statement that took a lock: the next ones should see what its last holder committed. Above
// READ COMMITTED only a transaction that has read nothing can move its snapshot.
Task<Status> TransactionBlock::renew_snapshot() {
  if (t_.writer != nullptr || t_.modes.as_of || t_.exported || t_.has_writes()) co_return Status();
  for (const auto& entry : s_.portals.open)
    if (entry.second->execution != nullptr) co_return Status();
  const bool one_snapshot = t_.txn->isolation() != txn::Isolation::kReadCommitted;
  if (t_.txn->stats().has_read() && (one_snapshot || t_.txn->has_locks())) co_return Status();
  s_.versions.drop_catalog();
  const Status s = co_await s_.versions.need_catalog();
  // Last, since a snapshot must not be older than its catalog.
  if (one_snapshot) t_.txn->renew_snapshot();
  co_return s;
}

// --- savepoints ---

Task<Status> TransactionBlock::add_savepoint(std::string name) {
  CO_RETURN_IF_ERROR(co_await need_txn());
  // The default may change inside the savepoint, and must not become the mode when it ends.
  const bool read_only = t_.modes.read_only.value_or(s_.settings.typed().default_read_only);
  t_.savepoints.push_back({.name = std::move(name),
                           .mark = t_.txn->savepoint(),
                           .settings_mark = s_.settings.mark(),
                           .catalog_mark = t_.writer != nullptr ? t_.writer->mark() : 0,
                           .locks_mark = t_.locks.mark(),
                           .deferred_mark = t_.deferred.mark(),
                           .participant_marks = t_.participants.mark(),
                           .read_only = read_only});
  co_return Status();
}

void TransactionBlock::restore_read_only(const Savepoint& savepoint) {
  if (std::exchange(t_.modes.read_only, savepoint.read_only) != savepoint.read_only) show_modes();
}

void TransactionBlock::release_savepoint(size_t index) {
  restore_read_only(t_.savepoints[index]);
  t_.txn->release(t_.savepoints[index].mark);
  t_.savepoints.resize(index);
}

Task<Status> TransactionBlock::rollback_to_savepoint(size_t index) {
  t_.savepoints.resize(index + 1);
  const Savepoint s = t_.savepoints.back();
  restore_read_only(s);
  s_.settings.rollback_to(s.settings_mark);
  t_.deferred.rollback_to(s.deferred_mark);
  CO_RETURN_IF_ERROR(t_.txn->rollback_to(s.mark));
  t_.txn->set_cancel(s_.cancel);
  t_.block = Block::kExplicit;
  s_.portals.drop_newer_than(s.mark);
  if (!s_.portals.hold_locked_rows()) co_await t_.txn->unlock_since(s.mark);
  if (t_.writer != nullptr) t_.writer->forget_locks();
  if (!t_.participants.empty()) co_await t_.participants.rollback_to(s.participant_marks);
  // An exception handler that undoes no DDL leaves its statement the catalog that it has.
  if (t_.writer != nullptr && (!s_.in_routine() || t_.writer->mark() != s.catalog_mark)) {
    CO_RETURN_IF_ERROR(t_.writer->rollback_to(s.catalog_mark));
    CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
  }
  if (t_.locks.mark() > s.locks_mark) co_await s_.tables.release_since(s.locks_mark);
  co_return Status();
}

// --- the end ---

static Status seal_catalog(const SessionContext& session) {
  CatalogWriter& writer = *session.transaction.writer;
  const auto recorded = [&session](Oid table) { return is_recorded(session, table); };
  const auto late = [&session](Oid table) { return is_recorded_late(session, table); };
  if (writer.publishes())
    RETURN_IF_ERROR(settle_written_tables(writer, session.usage.rows(), recorded, late));
  return writer.seal();
}

// Fails if others have ended the lease under which the transaction holds its tables (safety: lease-fence).
static Task<Status> renew_table_locks(SessionContext* session) {
  const Result<CatalogPtr> renewed = co_await session->node.catalog.acquire(session->cancel);
  if (!renewed.ok()) co_return renewed.status();
  if (session->transaction.locks.are_lost()) co_return locks::locks_lost();
  co_return Status();
}

// Writes the schema changes, and gives the times between which the commit must lie.
Task<Status> TransactionBlock::seal(txn::CommitDeadline* deadline) {
  if (t_.unseen.has_parents()) {
    const Timestamp snapshot = t_.txn->read_timestamp();
    if (t_.unseen.may_lack_partition(s_.node.catalog, t_.locks.holder()))
      CO_RETURN_IF_ERROR(co_await s_.node.catalog.catch_up(s_.cancel, snapshot));
    CO_RETURN_IF_ERROR(t_.unseen.check_parents(s_.node.catalog, snapshot));
  }
  if (t_.writer != nullptr) {
    t_.txn->set_cancel(s_.cancel);
    CO_RETURN_IF_ERROR(co_await t_.writer->prepare_commit());
    CO_RETURN_IF_ERROR(seal_catalog(s_));
  }
  if (t_.txn->has_writes() || t_.txn->has_locks()) {
    if (!s_.tables.check_lease(s_.node.client.now()).ok())
      CO_RETURN_IF_ERROR(co_await renew_table_locks(&s_));
    const LeaseTermPtr& term = s_.tables.term();
    if (!s_.node.client.planted.has<"lease_outlived">()) deadline->renewed = {term, &term->expiry};
  }
  if (t_.txn->has_writes() && t_.txn->isolation() == txn::Isolation::kSerializable)
    CO_RETURN_IF_ERROR(
        t_.unseen.check_commit(s_.node.catalog, &t_.locks, t_.txn->read_timestamp()));
  if (t_.txn->has_writes() && t_.catalog != nullptr)
    deadline->after = std::max(t_.catalog->published_at(), t_.locks.granted_at());
  co_return Status();
}

Task<Status> TransactionBlock::commit_txn() {
  if (!t_.participants.empty() && t_.participants.need_txn())
    CO_RETURN_IF_ERROR(co_await need_txn());
  // The client may have guarded anything by LOCK TABLE, even if it wrote nothing.
  if (t_.locked_by_name && !s_.tables.check_lease(s_.node.client.now()).ok() &&
      !s_.node.client.planted.has<"named_table_lock_trusted">())
    CO_RETURN_IF_ERROR(co_await renew_table_locks(&s_));
  if (t_.txn == nullptr) co_return Status();
  if (s_.is_traced()) s_.tracer.attach_trace();
  if (!s_.portals.open.empty()) CO_RETURN_IF_ERROR(co_await s_.portals.hold_cursors());
  if (!t_.deferred.empty()) {
    std::vector<Oid> all;
    CO_RETURN_IF_ERROR(co_await s_.runner.run_deferred_checks(std::move(all)));
  }
  if (t_.has_writes()) record_late_tables(s_);
  if (!t_.participants.empty() && t_.participants.have_work())
    CO_RETURN_IF_ERROR(co_await t_.participants.before_commit());
  if (const SessionOrigin& origin = s_.state.origin;
      origin.id != 0 && origin.lsn != 0 && t_.has_writes()) {
    begin_statement();
    const OriginRows rows(t_.txn.get());
    CO_RETURN_IF_ERROR(co_await rows.raise_progress(origin.id, origin.lsn));
  }
  const PlantedBugs& planted = s_.node.client.planted;
  txn::CommitDeadline deadline;
  CO_RETURN_IF_ERROR(co_await seal(&deadline));
  if (planted.has<"commit_below_catalog">()) deadline.after = Timestamp();
  if (t_.txn->has_writes()) deadline.after.forward(t_.commit_above);
  const bool writes_rows = t_.writer == nullptr && t_.txn->has_writes();
  Status s;
  if (!t_.participants.empty()) s = co_await t_.participants.prepare(&deadline.fixed);
  t_.txn->set_deadline(std::move(deadline));
  s_.statement.commit_untold = t_.txn->has_writes();
  const WaitScope wait(s_.statement.waiting, wait_event::kCommit);
  if (s.ok()) {
    if (t_.txn->has_writes()) t_.locks.begin_commit();
    s = co_await t_.txn->commit();
    t_.locks.end_commit(s);
    // If a key was taken after all, only an attempt that reads it can report that.
    if (writes_rows && (s.ok() || t_.txn->has_inferred())) s_.state.reads_free_keys = !s.ok();
  }
  // safety: commit-above-catalog
  CHECK(!s.ok() || !writes_rows || !t_.catalog ||
        t_.txn->commit_timestamp() > t_.catalog->published_at());
  t_.participants.note_outcome(s);
  if (!s.ok() && s.code() != StatusCode::kAmbiguous) s_.statement.commit_untold = false;
  if (s.code() == StatusCode::kAmbiguous && s_.node.client.planted.has<"unknown_as_failed">())
    s = aborted(s.message());
  co_return s;
}

Task<Status> TransactionBlock::commit_all() {
  Status s = co_await commit_txn();
  if (!s.ok()) note_failure();
  if (!s.ok() && t_.txn != nullptr && s.code() != StatusCode::kAmbiguous) {
    s_.portals.drop_portals(false);
    co_await t_.txn->rollback();
  }
  co_await end_transaction(s.ok());
  co_return s;
}

Task<void> TransactionBlock::rollback_all() {
  s_.portals.drop_portals(false);
  if (t_.txn != nullptr) co_await t_.txn->rollback();
  co_await end_transaction(false);
}

bool TransactionBlock::commit_in_place() {
  if (t_.block != Block::kExplicit || t_.writer != nullptr || t_.locks.has_claims()) return false;
  if (!t_.participants.empty() && t_.participants.have_work()) return false;
  if (t_.unseen.has_parents() || t_.locked_by_name) return false;
  return t_.txn == nullptr || t_.txn->try_commit();
}

void TransactionBlock::end_in_place() { pass_on(forget_transaction(true).participants); }

// The change stands, whatever happens here.
Task<void> TransactionBlock::publish(Ended* ended) {
  (void)co_await s_.node.catalog.announce(ended->published);
  if (!ended->concerns_others) co_return;
  DdlContext c;
  c.manager = &s_.node.catalog;
  c.cancel = s_.cancel;
  c.published = ended->published;
  co_await make_known(&c);
  for (const Status& warning : c.notices)
    if (s_.client != nullptr) s_.notice(s_.client, "WARNING", warning);
}

Task<void> TransactionBlock::end_transaction(bool committed) {
  if (t_.tracing != nullptr) co_await s_.tracer.notify_trace(committed);
  Ended ended = forget_transaction(committed);
  if (ended.published != 0) co_await publish(&ended);
  if (ended.claims_gone != nullptr) co_await s_.tables.await_release(ended.claims_gone);
  if (ended.participants.empty()) co_return;
  co_await ended.participants.end(ended.how);
  pass_on(std::move(ended.participants));
}

TransactionBlock::Ended TransactionBlock::forget_transaction(bool committed) {
  if (!s_.portals.open.empty()) s_.portals.drop_portals(committed);
  s_.meter.measure_transaction();
  if (committed)
    s_.settings.commit();
  else
    s_.settings.rollback();
  Ended ended{.participants = std::move(t_.participants), .how = {.committed = committed}};
  if (t_.writer != nullptr && committed && t_.writer->publishes()) {
    ended.published = t_.writer->new_version();
    ended.concerns_others = !t_.writer->changes_only_temporary();
  } else if (t_.writer != nullptr) {
    ended.how.undone = t_.writer->own_oids();
    std::ranges::sort(ended.how.undone);
    forget_statements_of(ended.how);
    if (!t_.writer->sealed()) t_.writer->give_back_oids();
  }
  if (s_.node.usage.is_crowded()) s_.node.usage.forget_dropped(*s_.node.catalog.last_known());
  if (t_.txn != nullptr) s_.usage.begin();
  s_.usage.end(committed, ended.how.undone);
  if (t_.locks.has_claims()) ended.claims_gone = t_.locks.release_since(0);
  const bool modes_were_shown = t_.block != Block::kNone || t_.has_modes();
  renew(t_, &s_.node.catalog.table_locks());
  s_.state.tid_aliases.end_transaction();
  if (modes_were_shown) show_modes();
  return ended;
}

void TransactionBlock::pass_on(Participants participants) {
  CHECK(t_.participants.empty());
  if (participants.empty()) return;
  participants.dismiss();
  t_.participants = std::move(participants);
}

// Parameters of types that were rolled back would have the next types with their ids.
void TransactionBlock::forget_statements_of(const TransactionEnd& how) {
  if (how.undone.empty()) return;
  const auto gone = [&](const Type& t) {
    if (!is_user_type(t.oid)) return false;
    const Oid defining = defining_object(t.oid);
    if (!is_domain(defining)) return how.is_undone((t.oid & ~kUserTypeBits) >> 2);
    const TypePtr domain = type_descriptor(t_.writer->data(), defining);
    return domain == nullptr || how.is_undone(domain->created);
  };
  std::erase_if(s_.state.prepared, [&](const auto& entry) {
    const PreparedStatement& p = *entry.second;
    return std::ranges::any_of(p.current != nullptr ? p.current->params : p.declared, gone);
  });
}

void TransactionBlock::note_failure() {
  if (t_.txn == nullptr) return;
  unchosen_level_ = t_.block != Block::kNone && !t_.modes.level_named &&
                    t_.txn->isolation() != txn::Isolation::kReadCommitted &&
                    s_.settings.source("default_transaction_isolation") < SettingSource::kClient;
}

Task<void> TransactionBlock::failed() {
  note_failure();
  s_.preparer.notices.clear();
  if (t_.block == Block::kFailed) co_return;
  if (t_.block != Block::kExplicit) {
    co_await rollback_all();
    co_return;
  }
  t_.block = Block::kFailed;
  // ROLLBACK TO gives back what is older than its savepoint.
  const Savepoint* const last = t_.savepoints.empty() ? nullptr : &t_.savepoints.back();
  s_.portals.fail_after_error(last);
  s_.undo_settings(last != nullptr ? last->settings_mark : 0);
  const Participants::Marks marks =
      last != nullptr ? last->participant_marks : Participants::Marks{};
  // Nothing of it can be kept, so what it holds is given back at once.
  if (t_.savepoints.empty() && t_.txn != nullptr) {
    s_.meter.measure_transaction();
    co_await t_.txn->rollback();
    t_.txn.reset();
    s_.versions.drop_catalog();
  } else if (t_.txn != nullptr && !s_.portals.hold_locked_rows()) {
    co_await t_.txn->unlock_since(last->mark);
  }
  if (!t_.participants.empty()) co_await t_.participants.rollback_to(marks);
  // Others may change these tables now.
  if (t_.writer != nullptr && last != nullptr) (void)t_.writer->rollback_to(last->catalog_mark);
  co_await s_.tables.release_since(last != nullptr ? last->locks_mark : 0);
}

}  // namespace quorate::sql
