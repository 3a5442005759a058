// LOCK TABLE.
//
// Those who lock a table wait for each other as their modes say. Statements of others take no lock
// on the table: what they change is found at COMMIT (40001), which only SERIALIZABLE promises. The
// modes that ordinary statements take are therefore nobody's hindrance.
//
// A block that changes the schema also takes its locked tables offline, which keeps everybody out.
#include "sql/catalog/catalog_store.h"
#include "sql/session/session_impl.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr int kRowExclusiveMode = 3, kShareMode = 5;  // PostgreSQL's numbers

Status table_not_obtained(const TableDescriptor& table) {
  return failed_precondition("could not obtain lock on relation \"" + table.name + "\"",
                             sqlstate::kLockNotAvailable);
}

}  // namespace

TakenTables& SessionImpl::taken() { return taken_ ? *taken_ : taken_.emplace(&node_.catalog); }

// Takes the locks. True if it had to wait: then the names may mean other tables now.
Task<Result<bool>> SessionImpl::wait_for_table_locks(const LockTableStatement* s) {
  std::vector<Oid> tables;
  for (const TablePtr& t : s->tables) {
    if (taken().contains(t->oid)) continue;
    if (s->nowait && t->offline_until > node_.client.now()) co_return table_not_obtained(*t);
    tables.push_back(t->oid);
  }
  CO_ASSIGN_OR_RETURN(const bool was_offline, co_await wait_for_tables(tables));
  if (was_offline) co_return true;
  const auto mode = s->mode == kShareMode ? txn::LockMode::kShared : txn::LockMode::kExclusive;
  for (Oid oid : tables) {
    const Status locked =
        co_await catalog_store::lock_table(txn_.get(), oid, mode, txn::WaitPolicy::kNoWait);
    if (locked.ok()) continue;
    if (locked.sqlstate() != sqlstate::kLockNotAvailable) co_return locked;
    if (s->nowait) co_return table_not_obtained(*catalog_->table(oid));
    // The holder may change the schema, and then waits for older versions of the catalog.
    give_back_catalog();
    CO_RETURN_IF_ERROR(
        co_await catalog_store::lock_table(txn_.get(), oid, mode, txn::WaitPolicy::kBlock));
    CO_RETURN_IF_ERROR(co_await node_.catalog.catch_up());
    CO_RETURN_IF_ERROR(co_await txn_->advance(node_.client.now()));  // past the holder's commit
    co_return true;
  }
  co_return false;
}

Task<Status> SessionImpl::lock_tables(const LockTableStatement* s, Invocation r) {
  if (!in_block()) {
    co_return Status(StatusCode::kFailedPrecondition, sqlstate::kNoActiveSqlTransaction,
                     "LOCK TABLE can only be used in transaction blocks");
  }
  if (s->mode <= kRowExclusiveMode) co_return co_await finish(r, r.statement->tag);
  const bool strong = s->mode >= kShareMode;
  // Writers do not wait for the lock, so only SERIALIZABLE keeps its promise.
  if (strong && txn_ == nullptr) {
    modes_.isolation = range::Isolation::kSerializable;
    modes_.uncommitted = false;
    show_modes();
  }
  CO_RETURN_IF_ERROR(co_await need_txn());
  if (is_read_only()) {
    co_return Status(StatusCode::kFailedPrecondition, sqlstate::kReadOnlySqlTransaction,
                     "cannot execute LOCK TABLE in a read-only transaction");
  }
  const bool takes = strong && writer_ != nullptr && taken().changes_schema;
  if (strong && !takes && txn_->isolation() != range::Isolation::kSerializable)
    co_return unimplemented("LOCK TABLE after a query below SERIALIZABLE");
  LockTableStatement named = *s;
  for (;;) {
    begin_statement();
    CO_ASSIGN_OR_RETURN(const bool waited, co_await wait_for_table_locks(&named));
    if (!waited) break;
    CO_RETURN_IF_ERROR(co_await need_catalog());
    CO_RETURN_IF_ERROR(co_await need_txn());
    AnalyzeContext context = analyze_context();
    CO_ASSIGN_OR_RETURN(Statement again, analyze_statement(r.statement->parsed, context));
    named = std::move(std::get<LockTableStatement>(again.body));
  }
  std::vector<Oid>& locked = taken().locked;
  for (const TablePtr& t : named.tables)
    if (strong && std::ranges::count(locked, t->oid) == 0) locked.push_back(t->oid);
  if (takes) {
    DdlContext c = ddl_context();
    join_block(&c);
    CO_RETURN_IF_ERROR(co_await take_locked_tables(writer_.get(), &c));
    CO_RETURN_IF_ERROR(co_await need_catalog());
  }
  ++statements_in_txn_;
  txn_->note_results_seen();
  co_return co_await finish(r, r.statement->tag);
}

}  // namespace quorate::sql
