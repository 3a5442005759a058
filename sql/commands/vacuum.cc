// VACUUM and ANALYZE.
#include "sql/catalog/attachment.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/commands/handlers.h"
#include "sql/context/own_statistics.h"
#include "sql/plan/sampled_expressions.h"
#include "sql/services/usage_functions.h"
#include "sql/statistics/sample.h"
#include "sql/statistics/store.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// Warns of those that are skipped.
std::vector<TablePtr> tables_to_maintain(const CommandContext& call, const VacuumStatement* s) {
  SessionContext& session = call.session;
  const bool named = s->named;
  std::vector<TablePtr> tables;
  if (!named) tables = session.transaction.catalog->tables(session.state.database);
  for (const TablePtr& table : s->tables)
    for (const TablePtr& part : with_partitions(*session.transaction.catalog, table))
      if (!part->partition_key) tables.push_back(part);
  const Rights rights = session.rights();
  const bool owns_all = rights.acts_as(
      database_by_oid(*session.transaction.catalog, session.state.database)->ownership.owner);
  std::erase_if(tables, [&](const TablePtr& t) {
    if (is_other_temporary_schema(session.search_path(),
                                  session.transaction.catalog->schema(t->schema)->name) ||
        (!named && (!can_be_analyzed(*t) || is_attached(*t))))
      return true;
    const std::string verb = s->vacuum ? "vacuum" : "analyze";
    const bool allowed = owns_all || rights.acts_as(t->ownership.owner);
    if (allowed && can_be_analyzed(*t)) return false;
    call.warn(SqlState("01000"),
              "skipping \"" + t->name + "\" --- " +
                  (allowed ? "cannot " + verb + " non-tables or special system tables"
                           : "only table or database owner can " + verb + " it"));
    return true;
  });
  return tables;
}

Task<Status> analyze_tables(CommandContext call, std::vector<TablePtr> tables) {
  SessionContext& session = call.session;
  std::vector<std::vector<SampledExpression>> expressions;
  for (const TablePtr& table : tables)
    expressions.push_back(sampled_expressions(table, session.transaction.catalog));
  if (call.ends_transaction() && session.transaction.txn == nullptr)
    session.versions.drop_catalog();  // it may take long
  SampleOptions options;
  options.cancel = session.cancel;
  // What rests on a transaction's writes is committed or rolled back with them.
  if (session.transaction.txn != nullptr && session.transaction.has_writes()) {
    options.txn = session.transaction.txn.get();
    session.block.begin_statement();
  }
  for (size_t i = 0; i < tables.size(); ++i) {
    const TablePtr& table = tables[i];
    options.expressions = std::move(expressions[i]);
    CO_ASSIGN_OR_RETURN(const StatisticsPtr made,
                        co_await sample_table(&session.node.client, table, options));
    if (options.txn == nullptr) {
      CO_RETURN_IF_ERROR(co_await statistics_store::publish(
          &session.node.client, session.node.table_statistics.get(), made, options.cancel));
      continue;
    }
    CO_RETURN_IF_ERROR(statistics_store::add(options.txn, *made));
    session.transaction.participants.join<OwnStatistics>(session).note_analyzed(made);
    session.usage.note_analyzed(*table);
  }
  co_await count_maintenance(&session.node, tables, Use::kAnalyzes, session.cancel);
  co_return Status();
}

}  // namespace

// Garbage is collected by the ranges themselves.
Task<Status> vacuum(CommandContext call, const VacuumStatement* s) {
  const std::vector<TablePtr> tables = tables_to_maintain(call, s);
  if (s->vacuum)
    co_await count_maintenance(&call.session.node, tables, Use::kVacuums, call.session.cancel);
  if (s->analyze) CO_RETURN_IF_ERROR(co_await analyze_tables(call, tables));
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
