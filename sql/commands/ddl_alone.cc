// DDL that is a transaction by itself. It is repeated where it meets a conflict.
#include "base/mark.h"
#include "range/keys.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/commands/database_use.h"
#include "sql/commands/schema_change.h"
#include "sql/context/backups.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/database.h"
#include "sql/schema/partition/partition.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

constexpr int kAloneAttemptsMax = 30;

// For steps that commit beside the session, below the expiry of its advisory locks.
Task<Status> fenced(CommandContext call, DdlContext* c, Task<Status> steps) {
  call.session.versions.drop_catalog();
  CO_RETURN_IF_ERROR(call.services.locks.begin_commit());
  c->fence = call.services.locks.fence();
  const Status s = co_await steps;
  call.services.temporary.note_published();
  call.services.locks.end_commit(s);
  co_return s;
}

Task<Status> change_online(const Ddl* d, DdlContext* c) {
  const auto* const drop = std::get_if<DropObjects>(d);
  Task<Status> steps =
      drop != nullptr ? retire_index(drop, c) : build_index(&std::get<CreateIndex>(*d), c);
  CO_RETURN_IF_ERROR(co_await steps);
  co_await make_known(c);
  co_return Status();
}

Task<Result<bool>> looks_empty(SessionContext* session, TablePtr table) {
  if (interleave_group(*table) != 0) co_return false;
  const auto txn = session->node.client.begin({.read_only = true});
  txn->begin_statement();
  txn->set_cancel(session->cancel);
  txn::ScanOptions options;
  options.span = KeySpan::prefix(range::keys::table_prefix(table->storage));
  options.rows_max = 1;
  options.keys_only = true;
  options.wait = txn::WaitPolicy::kNoWait;
  KeySpan rest;
  const Result<range::RowSet> rows = co_await txn->scan(options, &rest);
  co_return rows.ok() && rows->size() == 0 && rest.empty();
}

// An empty table that nobody writes is indexed in one transaction, which is several times faster.
// True: the transaction has its lock.
Task<Result<bool>> lock_for_index(SessionContext* session, const Ddl* d, const DdlContext* c) {
  const auto& s = std::get<CreateIndex>(*d);
  const auto& data = static_cast<const CatalogData&>(*session->transaction.catalog);
  CO_RETURN_IF_ERROR(authorize_ddl(data, *c, *d));
  const TablePtr table = lookup_table(data, *c, s.table);
  if (table == nullptr || is_temporary_schema(data, table->schema)) co_return true;
  const TableUses share{{table->oid, TableMode::kShare}};
  const auto closes = [&share](const locks::Claim& claim) {
    return conflict(claim.tables, share) != 0;
  };
  // Who holds the table may hold its descriptor too. This wait can be seen.
  if (std::ranges::any_of(session->node.catalog.claims()->list, closes))
    CO_RETURN_IF_ERROR(co_await session->tables.wait_for_holders(share));
  if (s.concurrently) co_return false;
  CO_ASSIGN_OR_RETURN(const bool empty, co_await looks_empty(session, table));
  if (!empty) co_return false;
  const Result<bool> locked = co_await session->tables.lock(share, true);
  if (locked.status().sqlstate() == sqlstate::kLockNotAvailable) co_return false;
  if (!locked.ok()) co_return locked.status();
  co_return true;
}

Task<Status> change_and_commit(CommandContext call, const Ddl* d, DdlContext* c) {
  SessionContext& session = call.session;
  // Its scans are of tables that nobody writes, so there is nothing to prove at the commit.
  session.transaction.modes.isolation = range::Isolation::kReadCommitted;
  Status s = co_await session.block.need_txn();
  if (s.ok()) s = co_await ddl_under_locks(&session, d, c);
  if (s.ok()) co_return co_await session.block.commit_all();
  co_await session.block.rollback_all();
  co_return s;
}

// False: the template has nothing to copy.
Task<Result<bool>> copy_template(CommandContext call, const Ddl* d, DdlContext* c) {
  SessionContext& session = call.session;
  const auto& data = static_cast<const CatalogData&>(*session.transaction.catalog);
  CO_RETURN_IF_ERROR(authorize_ddl(data, *c, *d));
  CO_ASSIGN_OR_RETURN(const NewDatabase made,
                      describe_database(data, *c, std::get<CreateDatabase>(*d)));
  if (made.source == 0) co_return false;
  Backups* const backups = session.node.server->backups();
  if (backups == nullptr) co_return unimplemented("CREATE DATABASE ... TEMPLATE on this server");
  const std::vector<SequencePtr> sequences = data.sequences(made.source);
  for (const SequencePtr& sequence : sequences)
    co_await call.services.sequences.give_back(sequence);
  session.versions.drop_catalog();
  const CopyDatabaseRequest request{made.source, made.descriptor};
  CO_ASSIGN_OR_RETURN(const auto notices, co_await backups->copy_database(request, session.cancel));
  for (const std::string& text : notices) notice(c, text, sqlstate::kWarning);
  (void)co_await session.node.catalog.catch_up(session.cancel);  // it exists in any case
  co_return true;
}

Task<Status> alone_once(CommandContext call, const Ddl* d, DdlContext* c) {
  SessionContext& session = call.session;
  CO_RETURN_IF_ERROR(co_await vacate_database(call, d, c));
  if (std::holds_alternative<CreateDatabase>(*d)) {
    CO_ASSIGN_OR_RETURN(const bool copied, co_await copy_template(call, d, c));
    if (copied) co_return Status();
  }
  const auto& data = static_cast<const CatalogData&>(*session.transaction.catalog);
  bool online = drops_online(data, *c, *d);
  if (builds_online(data, *c, *d)) {
    CO_ASSIGN_OR_RETURN(const bool locked, co_await lock_for_index(&session, d, c));
    online = !locked;
  }
  if (!online) co_return co_await change_and_commit(call, d, c);
  // Those of a Parse before it: functions of the index release what they take.
  session.transaction.locks.release_since(0);
  co_return co_await fenced(call, c, change_online(d, c));
}

Task<Status> alone_with_retries(CommandContext call, const Ddl* d, DdlContext* c) {
  SessionContext& session = call.session;
  const DdlContext fresh = *c;
  for (int attempt = 1;; ++attempt) {
    const Status s = co_await alone_once(call, d, c);
    if (s.code() != StatusCode::kAborted || attempt == kAloneAttemptsMax) co_return s;
    MARK("sql: a schema change runs again");
    *c = fresh;
    CO_RETURN_IF_ERROR(co_await pause_before_retry(*c));
    CO_RETURN_IF_ERROR(co_await session.node.catalog.catch_up(session.cancel));
    CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
    call.services.temporary.claim(*d);
    c->search_path = session.search_path();
  }
}

}  // namespace

Task<Status> ddl_alone(CommandContext call, const Ddl* d, DdlContext* c) {
  CO_RETURN_IF_ERROR(co_await alone_with_retries(call, d, c));
  const std::optional<Ddl> finalize = finalizing_step(*call.session.node.catalog.newest(), *c, *d);
  if (!finalize) co_return Status();
  c->analyze_again = DdlContext().analyze_again;
  CO_RETURN_IF_ERROR(co_await call.session.versions.need_catalog());
  co_return co_await alone_with_retries(call, &*finalize, c);
}

}  // namespace quorate::sql::commands
