// VACUUM and ANALYZE.
#include "sql/catalog/attachment.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/commands/handlers.h"
#include "sql/services/usage_functions.h"
#include "sql/statistics/sample.h"
#include "sql/statistics/store.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

// What a transaction keeps for its own plans; earlier ones count once it has committed.
constexpr size_t kAnalyzedMax = 256;

// Statistics that rest on a transaction's writes are the node's once it has committed.
class OwnStatistics final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kStatistics;
  explicit OwnStatistics(NodeContext& node) : node_(node) {}

  // They are read back, since a savepoint may have undone some. After a failure the node finds them
  // as other nodes do.
  Task<void> end(TransactionEnd how) override {
    Status loaded;
    for (size_t i = 0; how.committed && loaded.ok() && i < made.size(); ++i)
      loaded = co_await statistics_store::load(&node_.client, node_.table_statistics.get(),
                                               made[i]->storage, made[i]->taken);
  }

  std::vector<StatisticsPtr> made;

 private:
  NodeContext& node_;
};

void keep_statistics(SessionContext& session, const StatisticsPtr& made) {
  std::vector<StatisticsPtr>& analyzed = session.transaction.analyzed;
  if (analyzed.size() == kAnalyzedMax) analyzed.erase(analyzed.begin());
  analyzed.push_back(made);
  session.transaction.participants.join<OwnStatistics>(session.node).made = analyzed;
}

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
  if (call.ends_transaction() && session.transaction.txn == nullptr)
    session.versions.drop_catalog();  // it may take long
  SampleOptions options;
  options.cancel = session.cancel;
  // What rests on a transaction's writes is committed or rolled back with them.
  if (session.transaction.txn != nullptr && session.transaction.has_writes()) {
    options.txn = session.transaction.txn.get();
    session.block.begin_statement();
  }
  for (const TablePtr& table : tables) {
    CO_ASSIGN_OR_RETURN(const StatisticsPtr made,
                        co_await sample_table(&session.node.client, table, options));
    if (options.txn == nullptr) {
      CO_RETURN_IF_ERROR(co_await statistics_store::publish(
          &session.node.client, session.node.table_statistics.get(), made, options.cancel));
      continue;
    }
    CO_RETURN_IF_ERROR(statistics_store::add(options.txn, *made));
    keep_statistics(session, made);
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
