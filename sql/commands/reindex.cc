// REINDEX CONCURRENTLY, SCHEMA, DATABASE and SYSTEM: one table after another.
#include "sql/schema/reindex.h"

#include "sql/analyze/text_rules.h"
#include "sql/catalog/storage_use.h"
#include "sql/commands/dispatch.h"
#include "sql/commands/handlers.h"
#include "sql/commands/schema_change.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// Null if it was dropped meanwhile.
Task<Result<TablePtr>> mend_indexes(SessionContext* session, const RebuildTable* how, Oid oid,
                                    DdlContext* c) {
  const TableUses use{{oid, TableMode::kShareUpdateExclusive}};
  CO_RETURN_IF_ERROR(co_await c->lock_tables(use));
  session->versions.drop_catalog();
  CO_RETURN_IF_ERROR(co_await session->node.catalog.catch_up(session->cancel));
  const CatalogPtr catalog = session->node.catalog.last_known();
  const TablePtr table = catalog->table(oid);
  if (table == nullptr) co_return table;
  CO_RETURN_IF_ERROR(check_own_storage(*catalog, *table));
  for (size_t i = 1; i < table->indexes.size(); ++i) {
    const IndexDescriptor& index = table->indexes[i];
    if (!how->concerns(index)) continue;
    if (index.state == SchemaState::kPublic)
      CO_RETURN_IF_ERROR(co_await mend_index(c, catalog, table, i));
    else if (how->of_index)
      co_return unimplemented("rebuilding the invalid index \"" + index.name + "\" concurrently")
          .with_hint("Drop the index and create it again. Neither blocks the table.");
    else
      c->notices.push_back(failed_precondition(
          "cannot reindex invalid index \"" + index.name + "\" concurrently, skipping",
          sqlstate::kWarning));
  }
  tell_rebuilt(*how, *table, c);
  co_return table;
}

Task<Status> reindex_table(CommandContext call, const ReindexStatement* s, TablePtr table,
                           DdlContext* c) {
  SessionContext& session = call.session;
  AlterTable alter;
  alter.name = {"", session.transaction.catalog->schema(table->schema)->name, table->name};
  alter.if_exists = true;
  // Only a rewrite can change the rules for text, because all writers must follow at the same moment.
  const bool outdated = !check_table_rules(session.transaction.catalog, table).ok();
  if (s->concurrently && outdated)
    call.inform("table \"" + table->name +
                "\" is locked and rewritten, because its rules for text have changed");
  if (s->concurrently && !outdated) {
    const Result<TablePtr> mended = co_await mend_indexes(&session, &s->rebuild, table->oid, c);
    session.transaction.locks.release_since(0);
    if (!mended.ok() || *mended == nullptr) co_return mended.status();
    for (SetTablespace& move : moves_of_rebuild(s->rebuild, **mended))
      alter.actions.emplace_back(std::move(move));
    if (alter.actions.empty()) co_return Status();
    CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
  } else {
    alter.actions.emplace_back(s->rebuild);
    // Who owns the schema or the database need not own the table.
    if (s->rebuild.tablespace.empty() && !session.rights().acts_as(table->ownership.owner))
      c->role = table->ownership.owner;
  }
  const Ddl change = std::move(alter);
  co_return co_await ddl_alone(call, &change, c);
}

}  // namespace

Task<Status> reindex(CommandContext call, const ReindexStatement* s) {
  SessionContext& session = call.session;
  const std::string form(s->form);
  if (!form.empty() && !runs_alone(call))
    co_return failed_precondition(
        form + (session.in_routine() ? " cannot be executed from a function"
                                     : " cannot run inside a transaction block"),
        sqlstate::kActiveSqlTransaction);
  CO_RETURN_IF_ERROR(session.rights().require_owner(*session.transaction.catalog, s->object));
  for (const Oid oid : s->tables) {
    CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
    const TablePtr table = session.transaction.catalog->table(oid);
    if (table == nullptr || !has_storage(*table)) continue;
    DdlContext c = session.ddl_context();
    if (has_indexes_to_rebuild(*session.transaction.catalog, *table, &c)) {
      CO_RETURN_IF_ERROR(co_await reindex_table(call, s, table, &c));
      tell_notices(call, &c);
    } else if (oid == s->object) {
      call.inform("table \"" + table->name +
                  "\" has no indexes that can be reindexed concurrently");
    }
  }
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
