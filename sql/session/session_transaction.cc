// Transaction blocks.
#include "sql/catalog/types.h"
#include "sql/session/routine_host.h"
#include "sql/session/session_impl.h"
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

Status no_block(std::string_view what) {
  return Status(StatusCode::kFailedPrecondition, sqlstate::kNoActiveSqlTransaction,
                std::string(what) + " can only be used in transaction blocks");
}

Status no_savepoint(const std::string& name) {
  return Status(StatusCode::kFailedPrecondition, sqlstate::kInvalidSavepointSpecification,
                "savepoint \"" + name + "\" does not exist");
}

}  // namespace

// --- the transaction of txn/ ---

Task<Status> SessionImpl::need_txn() {
  if (txn_ != nullptr) {
    if (catalog_fits()) co_return Status();
    co_return co_await fit_catalog();
  }
  if (catalog_unleased_) {
    modes_.read_only = true;
    show_modes();
  }
  const Settings::Typed& t = settings_.typed();
  txn::TxnOptions options;
  options.isolation = modes_.isolation.value_or(t.default_isolation);
  options.read_only = modes_.read_only.value_or(t.default_read_only);
  options.as_of = modes_.as_of;
  options.lock_timeout_ms = static_cast<uint64_t>(t.lock_timeout_ms);
  options.obstacle = &obstacle_;
  txn_ = node_.client.begin(options);
  measured_.txn_round_trips = 0;
  if (is_traced()) attach_trace();
  transaction_time_fixed_ = true;
  if (block_ == Block::kExplicit) {
    const WaitScope wait(world_.waiting, wait_event::kAdmission);
    Status s = co_await txn_->admit(cancel_.token());
    if (!s.ok()) {
      txn_.reset();
      co_return s;
    }
  }
  if (writer_ == nullptr) CO_RETURN_IF_ERROR(co_await need_catalog());
  if (catalog_fits()) co_return Status();
  co_return co_await fit_catalog();
}

bool SessionImpl::catalog_fits() {
  if (catalog_ == nullptr || writer_ != nullptr || modes_.as_of || catalog_unleased_) return true;
  if (statements_in_txn_ == 0) return catalog_->published_at() <= txn_->read_timestamp();
  if (used_.gave_back()) return false;
  if (txn_->isolation() != txn::Isolation::kReadCommitted) return true;
  // A new snapshot may be past a rewrite once the lease has expired. Zero: see await_missing().
  const Timestamp expiry = load_shared(catalog_->lease_expiry());
  return !expiry || node_.client.now() < expiry;
}

Task<Status> SessionImpl::fit_catalog() {
  // An older snapshot would find a table empty that was rewritten since.
  if (statements_in_txn_ == 0) co_return co_await txn_->advance(catalog_->published_at());
  if (used_.gave_back()) co_return used_.resume(*catalog_);
  MARK("sql: a statement finds its version of the catalog expired");
  CO_RETURN_IF_ERROR(co_await node_.catalog.refresh());
  if (catalog_fits()) co_return Status();
  co_return concurrent_schema_change().with_detail("The transaction outlived its schema lease.");
}

void SessionImpl::begin_statement() {
  eval_.journal.suspended = nullptr;
  world_.seen_activity.reset();
  txn_->begin_statement();
  if (is_traced()) attach_trace();
  txn_->set_cancel(cancel_.token());
  if (in_block())
    txn_->set_lock_timeout_ms(static_cast<uint64_t>(settings_.typed().lock_timeout_ms));
}

Task<Status> SessionImpl::commit_txn() {
  if (world_.channels.pending()) CO_RETURN_IF_ERROR(co_await need_txn());
  if (txn_ == nullptr) co_return Status();
  if (is_traced()) attach_trace();
  if (!portals_.empty()) CO_RETURN_IF_ERROR(co_await hold_cursors());
  if (!deferred_.empty()) {
    std::vector<Oid> all;
    CO_RETURN_IF_ERROR(co_await run_deferred_checks(std::move(all)));
  }
  if (has_temporary_schema() && has_writes()) CO_RETURN_IF_ERROR(co_await run_on_commit_actions());
  const PlantedBugs& planted = node_.client.planted;
  // A block that changes the catalog holds no lease: its commit rests on the catalog's head.
  const bool leased = writer_ == nullptr && txn_->has_writes();
  if (leased && used_.gave_back()) {
    CO_RETURN_IF_ERROR(co_await need_catalog());
    CO_RETURN_IF_ERROR(used_.resume(*catalog_));
  }
  txn::CommitDeadline deadline;
  if (leased && !planted.lease_outlived) deadline = used_.deadline(catalog_);
  if (planted.commit_below_catalog) deadline.after = Timestamp();
  if (taken_) deadline.fixed = std::min(deadline.fixed, taken_->deadline());
  if (const auto fence = world_.locks.fence()) deadline.fixed = std::min(deadline.fixed, *fence);
  if (writer_ != nullptr) CO_RETURN_IF_ERROR(writer_->seal());
  CO_RETURN_IF_ERROR(world_.record_commit());
  CO_RETURN_IF_ERROR(world_.locks.begin_commit());
  Status s;
  if (world_.channels.pending()) {
    const int64_t age = world_.clock_micros() - eval_.io.transaction_micros;
    s = co_await world_.channels.prepare(txn_.get(), age, &deadline.fixed, world_.cancel);
  }
  txn_->set_deadline(std::move(deadline));
  commit_untold_ = txn_->has_writes();
  const WaitScope wait(world_.waiting, wait_event::kCommit);
  UsedVersions::Doubt doubt(used_, leased ? catalog_ : nullptr);
  if (s.ok()) s = co_await txn_->commit();
  if (s.code() != StatusCode::kAmbiguous || planted.doubt_gives_version_back) doubt.resolve();
  // safety: commit-above-catalog
  CHECK(!s.ok() || !leased || !catalog_ || txn_->commit_timestamp() > catalog_->published_at());
  world_.locks.end_commit(s);
  if (!s.ok() && s.code() != StatusCode::kAmbiguous) commit_untold_ = false;
  if (s.code() == StatusCode::kAmbiguous && node_.client.planted.unknown_as_failed)
    s = aborted(s.message());
  co_return s;
}

Task<Status> SessionImpl::commit_all() {
  Status s = co_await commit_txn();
  if (!s.ok() && txn_ != nullptr && s.code() != StatusCode::kAmbiguous) {
    drop_portals(false);
    co_await txn_->rollback();
  }
  co_await end_transaction(s.ok());
  co_return s;
}

Task<void> SessionImpl::rollback_all() {
  drop_portals(false);
  if (txn_ != nullptr) co_await txn_->rollback();
  co_await end_transaction(false);
}

void SessionImpl::drop_portals(bool committed) {
  for (auto it = portals_.begin(); it != portals_.end();) {
    Portal& p = *it->second;
    // What was held before stays whatever becomes of this transaction.
    bool stays = p.is_cursor && p.hold && (p.from_earlier_transaction || (committed && !p.failed));
    if (stays) {
      p.from_earlier_transaction = true;
      // It has all its rows. Schema changes would wait for its version of the catalog.
      p.exec.system.catalog = nullptr;
      p.execution.reset();
      ++it;
    } else {
      it = portals_.erase(it);
    }
  }
}

void SessionImpl::forget_transaction(bool committed) {
  if (!portals_.empty()) drop_portals(committed);
  measure_transaction();
  txn_.reset();
  if (committed)
    settings_.commit();
  else
    settings_.rollback();
  statements_in_txn_ = 0;
  tracing_.reset();
  savepoints_.clear();
  deferred_.reset();
  routines_->offline_tables.clear();
  transaction_time_fixed_ = false;
  const bool modes_were_set = has_modes();
  modes_ = TransactionModes();
  const bool block = block_ != Block::kNone;
  block_ = Block::kNone;
  if (!changes_schema()) taken_.reset();
  drop_catalog();
  if (block || modes_were_set) show_modes();
}

// What the session knows of objects that were rolled back would apply to the next ones with their ids.
void SessionImpl::forget_objects(Oid first) {
  world_.discard_sequences(first);
  const auto gone = [&](const Type& t) {
    if (!is_user_type(t.oid)) return false;
    const Oid defining = defining_object(t.oid);
    if (!is_domain(defining)) return (t.oid & ~kUserTypeBits) >> 2 >= first;
    const TypePtr domain = type_descriptor(writer_->data(), defining);
    return domain == nullptr || domain->created >= first;
  };
  std::erase_if(prepared_, [&](const auto& entry) {
    const PreparedStatement& p = *entry.second;
    return std::ranges::any_of(p.current != nullptr ? p.current->params : p.declared, gone);
  });
}

Task<void> SessionImpl::end_transaction(bool committed) {
  if (tracing_ != nullptr) co_await notify_trace(committed);
  forget_transaction(committed);
  if (changes_schema()) {
    if (!committed && writer_ != nullptr && writer_->first_own_oid() != UINT32_MAX)
      forget_objects(writer_->first_own_oid());
    writer_.reset();
    world_.writer = nullptr;
    DdlContext c;
    c.manager = &node_.catalog;
    c.cancel = cancel_.token();
    c.taken = &*taken_;
    Task<Status> rest = committed ? finish_block(&c) : taken_->give_back();
    // The change itself stands or is undone; what is left here is done in the background.
    (void)co_await rest;
    taken_.reset();
    note_temporary_schema();
  }
  if (!world_.analyzed.empty()) co_await share_statistics(committed);
  world_.locks.unlock_since(0);
  if (world_.channels.pending()) co_await world_.channels.finish(committed, world_.cancel);
  if (world_.locks.is_releasing()) co_await world_.locks.await_releases(world_.cancel);
}

Task<void> SessionImpl::failed() {
  notices_.clear();
  if (block_ == Block::kFailed) co_return;
  if (block_ != Block::kExplicit) {
    co_await rollback_all();
    co_return;
  }
  block_ = Block::kFailed;
  // ROLLBACK TO gives back what is older than its savepoint.
  const uint64_t mark = savepoints_.empty() ? 0 : savepoints_.back().mark;
  for (auto it = portals_.begin(); it != portals_.end();) {
    const Portal& p = *it->second;
    const bool stays = p.is_cursor && (p.from_earlier_transaction ||
                                       (!savepoints_.empty() && p.made_at_mark <= mark));
    it = stays ? std::next(it) : portals_.erase(it);
  }
  // Nothing of it can be kept, so what it holds is given back at once.
  if (savepoints_.empty() && txn_ != nullptr) {
    measure_transaction();
    co_await txn_->rollback();
    txn_.reset();
    drop_catalog();
  }
  world_.locks.unlock_since(savepoints_.empty() ? 0 : savepoints_.back().locks_mark);
  if (world_.locks.is_releasing()) co_await world_.locks.await_releases(world_.cancel);
}

// --- statements ---

Task<Status> SessionImpl::transaction_control(const TransactionStatement* t, Invocation r) {
  using Kind = TransactionStatement::Kind;
  switch (t->kind) {
    case Kind::kBegin:
      return begin_block(t, r);
    case Kind::kCommit:
      return commit_block(t->chain, r);
    case Kind::kRollback:
      return rollback_block(t->chain, r);
    case Kind::kSavepoint:
    case Kind::kRelease:
    case Kind::kRollbackTo:
      return savepoint_statement(t, r);
  }
  UNREACHABLE("transaction statement");
}

Task<Status> SessionImpl::begin_block(const TransactionStatement* t, Invocation r) {
  if (block_ == Block::kFailed) {
    co_return failed_precondition(
        "current transaction is aborted, commands ignored until end of transaction block",
        sqlstate::kInFailedSqlTransaction);
  }
  if (block_ == Block::kExplicit)
    warn(r.sink, sqlstate::kActiveSqlTransaction, "there is already a transaction in progress");
  // What an implicit transaction has done becomes part of the block.
  block_ = Block::kExplicit;
  if (!transaction_time_fixed_) {
    transaction_time_fixed_ = true;
    eval_.io.transaction_micros = eval_.statement_micros;
  }
  CO_RETURN_IF_ERROR(set_modes(t->modes));
  CO_RETURN_IF_ERROR(set_as_of(r.statement->parsed.as_of()));
  show_modes();
  r.sink->complete(r.statement->tag);
  co_return Status();
}

Status SessionImpl::set_modes(const TransactionModes& modes) {
  if (modes.isolation) {
    if (txn_ != nullptr && statements_in_txn_ > 0 && txn_->isolation() != *modes.isolation) {
      return failed_precondition("SET TRANSACTION ISOLATION LEVEL must be called before any query",
                                 sqlstate::kActiveSqlTransaction);
    }
    modes_.isolation = modes.isolation;
    modes_.uncommitted = modes.uncommitted;
  }
  if (modes_.as_of && modes.read_only && !*modes.read_only) {
    return failed_precondition("an AS OF SYSTEM TIME transaction cannot be set read-write",
                               sqlstate::kActiveSqlTransaction);
  }
  if (modes.read_only) {
    bool was = modes_.read_only.value_or(settings_.typed().default_read_only);
    if (txn_ != nullptr && statements_in_txn_ > 0 && was && !*modes.read_only) {
      return failed_precondition("transaction read-write mode must be set before any query",
                                 sqlstate::kActiveSqlTransaction);
    }
    modes_.read_only = modes.read_only;
  }
  if (modes.deferrable) modes_.deferrable = modes.deferrable;
  return Status();
}

// The settings that tell of the transaction.
void SessionImpl::show_modes() {
  const Settings::Typed& t = settings_.typed();
  const bool uncommitted = modes_.isolation ? modes_.uncommitted : t.default_uncommitted;
  settings_.force(
      "transaction_isolation",
      uncommitted ? "read uncommitted"
                  : std::string(isolation_name(modes_.isolation.value_or(t.default_isolation))));
  settings_.force("transaction_read_only",
                  modes_.read_only.value_or(t.default_read_only) ? "on" : "off");
  settings_.force("transaction_deferrable",
                  modes_.deferrable.value_or(t.default_deferrable) ? "on" : "off");
}

Task<Status> SessionImpl::commit_block(bool chain, Invocation r) {
  const TransactionModes modes = modes_;
  if (chain && !in_block()) co_return no_block("COMMIT AND CHAIN");
  std::string_view tag = "COMMIT";
  if (block_ == Block::kFailed) {
    if (!node_.client.planted.failed_block_commits) tag = "ROLLBACK";
    co_await rollback_all();
  } else {
    if (block_ != Block::kExplicit)
      warn(r.sink, sqlstate::kNoActiveSqlTransaction, "there is no transaction in progress");
    CO_RETURN_IF_ERROR(co_await commit_all());
  }
  if (chain) {
    block_ = Block::kExplicit;
    modes_ = modes;
    show_modes();
  }
  r.sink->complete(tag);
  co_return Status();
}

Task<Status> SessionImpl::rollback_block(bool chain, Invocation r) {
  const TransactionModes modes = modes_;
  if (chain && !in_block()) co_return no_block("ROLLBACK AND CHAIN");
  if (!in_block())
    warn(r.sink, sqlstate::kNoActiveSqlTransaction, "there is no transaction in progress");
  co_await rollback_all();
  if (chain) {
    block_ = Block::kExplicit;
    modes_ = modes;
    show_modes();
  }
  r.sink->complete(r.statement->tag);
  co_return Status();
}

Task<Status> SessionImpl::savepoint_statement(const TransactionStatement* t, Invocation r) {
  using Kind = TransactionStatement::Kind;
  if (!in_block()) {
    co_return no_block(t->kind == Kind::kSavepoint ? "SAVEPOINT"
                       : t->kind == Kind::kRelease ? "RELEASE SAVEPOINT"
                                                   : "ROLLBACK TO SAVEPOINT");
  }
  if (block_ == Block::kFailed && t->kind != Kind::kRollbackTo) {
    co_return failed_precondition(
        "current transaction is aborted, commands ignored until end of transaction block",
        sqlstate::kInFailedSqlTransaction);
  }
  if (t->kind == Kind::kSavepoint) {
    CO_RETURN_IF_ERROR(co_await need_txn());
    savepoints_.push_back({t->savepoint, txn_->savepoint(), settings_.mark(),
                           writer_ != nullptr ? writer_->mark() : 0});
    savepoints_.back().deferred_mark = deferred_.mark();
    savepoints_.back().read_only = modes_.read_only;
    savepoints_.back().locks_mark = world_.locks.mark();
    savepoints_.back().channels_mark = world_.channels.mark();
    r.sink->complete(r.statement->tag);
    co_return Status();
  }
  // The newest of that name.
  size_t at = savepoints_.size();
  while (at > 0 && savepoints_[at - 1].name != t->savepoint) --at;
  if (at == 0) co_return no_savepoint(t->savepoint);
  if (modes_.read_only != savepoints_[at - 1].read_only) {
    modes_.read_only = savepoints_[at - 1].read_only;
    show_modes();
  }
  if (t->kind == Kind::kRelease) {
    txn_->release(savepoints_[at - 1].mark);
    savepoints_.resize(at - 1);
    r.sink->complete(r.statement->tag);
    co_return Status();
  }
  savepoints_.resize(at);
  const Savepoint& s = savepoints_.back();
  settings_.rollback_to(s.settings_mark);
  deferred_.rollback_to(s.deferred_mark);
  world_.channels.rollback_to(s.channels_mark);
  CO_RETURN_IF_ERROR(txn_->rollback_to(s.mark));
  txn_->set_cancel(cancel_.token());
  block_ = Block::kExplicit;
  for (auto it = portals_.begin(); it != portals_.end();) {
    bool newer = it->second->made_at_mark > s.mark && !it->second->from_earlier_transaction;
    it = newer ? portals_.erase(it) : std::next(it);
  }
  world_.locks.unlock_since(s.locks_mark);
  if (world_.locks.is_releasing()) co_await world_.locks.await_releases(world_.cancel);
  // An exception handler that undoes no DDL leaves its statement the catalog that it has.
  if (writer_ != nullptr && (!routines_->running() || writer_->mark() != s.catalog_mark)) {
    CO_RETURN_IF_ERROR(writer_->rollback_to(s.catalog_mark));
    CO_RETURN_IF_ERROR(co_await need_catalog());
  }
  r.sink->complete(r.statement->tag);
  co_return Status();
}

}  // namespace quorate::sql
