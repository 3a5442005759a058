// LOCK TABLE before the switch to table locks.
//
// Those who lock a table wait for each other as their modes say. Statements of others take no lock
// on the table: what they change is found at COMMIT (40001), which only SERIALIZABLE promises. The
// modes that ordinary statements take are therefore nobody's hindrance.
//
// A block that changes the schema also takes its locked tables offline, which keeps everybody out.
#include "sql/catalog/catalog_store.h"
#include "sql/commands/handlers.h"
#include "sql/commands/schema_change.h"
#include "sql/schema/offline_change.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

constexpr int kShareMode = static_cast<int>(TableMode::kShare);

Status table_not_obtained(const TableDescriptor& table) {
  return failed_precondition("could not obtain lock on relation \"" + table.name + "\"",
                             sqlstate::kLockNotAvailable);
}

// Takes the locks. True if it had to wait: then the names may mean other tables now.
Task<Result<bool>> wait_for_table_locks(SessionContext* session, const LockTableStatement* s) {
  std::vector<Oid> tables;
  for (const TablePtr& t : s->tables) {
    if (session->block.taken().contains(t->oid)) continue;
    if (s->nowait && t->offline_until > session->node.client.now())
      co_return table_not_obtained(*t);
    tables.push_back(t->oid);
  }
  CO_ASSIGN_OR_RETURN(const bool was_offline, co_await session->versions.wait_for_tables(tables));
  if (was_offline) co_return true;
  const auto mode = s->mode == kShareMode ? txn::LockMode::kShared : txn::LockMode::kExclusive;
  for (Oid oid : tables) {
    const Status locked = co_await catalog_store::lock_table(session->transaction.txn.get(), oid,
                                                             mode, txn::WaitPolicy::kNoWait);
    if (locked.ok()) continue;
    if (locked.sqlstate() != sqlstate::kLockNotAvailable) co_return locked;
    if (s->nowait) co_return table_not_obtained(*session->transaction.catalog->table(oid));
    // The holder may change the schema, and then waits for older versions of the catalog.
    session->versions.give_back_catalog();
    CO_RETURN_IF_ERROR(co_await catalog_store::lock_table(session->transaction.txn.get(), oid, mode,
                                                          txn::WaitPolicy::kBlock));
    CO_RETURN_IF_ERROR(co_await session->node.catalog.catch_up(session->cancel));
    CO_RETURN_IF_ERROR(co_await session->transaction.txn->advance(
        session->node.client.now()));  // past the holder's commit
    co_return true;
  }
  co_return false;
}

}  // namespace

Task<Status> lock_leased_tables(CommandContext call, const LockTableStatement* s) {
  SessionContext& session = call.session;

  if (!hinders_others(*s)) co_return co_await call.finish();
  const bool strong = s->mode >= kShareMode;
  // Writers do not wait for the lock, so only SERIALIZABLE keeps its promise.
  if (strong && session.transaction.txn == nullptr) {
    session.transaction.modes.isolation = range::Isolation::kSerializable;
    session.transaction.modes.uncommitted = false;
    session.block.show_modes();
  }
  CO_RETURN_IF_ERROR(co_await session.block.need_txn());

  const bool takes =
      strong && session.transaction.writer != nullptr && session.block.taken().changes_schema;
  if (strong && !takes && session.transaction.txn->isolation() != range::Isolation::kSerializable)
    co_return unimplemented("LOCK TABLE after a query below SERIALIZABLE");
  LockTableStatement named = *s;
  for (;;) {
    session.block.begin_statement();
    CO_ASSIGN_OR_RETURN(const bool waited, co_await wait_for_table_locks(&session, &named));
    if (!waited) break;
    CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
    if (session.transaction.by_locks) co_return concurrent_schema_change();
    CO_RETURN_IF_ERROR(co_await session.block.need_txn());
    AnalyzeContext context = session.preparer.analyze_context();
    CO_ASSIGN_OR_RETURN(Statement again, analyze_statement(call.statement->parsed, context));
    named = std::move(std::get<LockTableStatement>(again.body));
  }
  std::vector<Oid>& locked = session.block.taken().locked;
  for (const TablePtr& t : named.tables)
    if (strong && std::ranges::count(locked, t->oid) == 0) locked.push_back(t->oid);
  if (takes) {
    DdlContext c = session.ddl_context();
    join_block(call, &c);
    CO_RETURN_IF_ERROR(co_await take_locked_tables(session.transaction.writer.get(), &c));
    CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
  }
  session.block.end_statement();
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
