// LOCK TABLE. It takes no snapshot, so a first query after it sees all that the last holder left.
#include "sql/commands/handlers.h"
#include "sql/commands/schema_change.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// True: the transaction lacked some. With NOWAIT one by one, so that the error names the right table.
Task<Result<bool>> lock_named(SessionContext* session, const LockTableStatement* s) {
  bool lacked = false;
  for (size_t at = 0; at < s->tables.size();) {
    TableUses some;
    do some.push_back({s->tables[at++]->oid, static_cast<TableMode>(s->mode)});
    while (!s->nowait && at < s->tables.size());
    CO_ASSIGN_OR_RETURN(const bool took, co_await session->tables.lock(std::move(some), s->nowait));
    lacked |= took;
  }
  co_return lacked;
}

}  // namespace

bool hinders_others(const LockTableStatement& s) {
  return !is_weak(static_cast<TableMode>(s.mode));
}

Task<Status> lock_tables(CommandContext call, const LockTableStatement* s) {
  SessionContext& session = call.session;
  TransactionState& t = session.transaction;
  // Nobody can change the past. Such a transaction is read-only, so the mode is a weak one.
  if (t.modes.as_of) co_return co_await call.finish();
  // After a wait the names may mean other tables.
  bool took = false;
  const size_t mark = t.locks.mark();
  for (LockTableStatement named = *s;;) {
    CO_ASSIGN_OR_RETURN(const bool lacked, co_await lock_named(&session, &named));
    took |= lacked;
    if (!lacked || session.versions.is_newest()) break;
    CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
    AnalyzeContext context = session.preparer.analyze_context();
    CO_ASSIGN_OR_RETURN(Statement again, analyze_statement(call.statement->parsed, context));
    const std::vector<TablePtr> locked = std::move(named.tables);
    named = std::move(std::get<LockTableStatement>(again.body));
    const auto is_named = [&named](const TablePtr& table) {
      return std::ranges::count(named.tables, table->oid, &TableDescriptor::oid) > 0;
    };
    if (!std::ranges::all_of(locked, is_named)) co_await session.tables.release_since(mark);
  }
  t.locked_by_name = true;
  // A savepoint may have begun the transaction. At SERIALIZABLE an older snapshot would only fail later.
  const bool keeps_writers_out = took && s->mode >= static_cast<int>(TableMode::kShare);
  if (t.txn != nullptr &&
      (t.statements == 0 ||
       (keeps_writers_out && t.txn->isolation() == txn::Isolation::kSerializable))) {
    CO_RETURN_IF_ERROR(session.tables.check_move(t.txn->read_timestamp()));
    CO_RETURN_IF_ERROR(co_await t.txn->advance(session.node.client.now()));
  }
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
