// ANALYZE.
#include "sql/catalog/partition.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/session/session_impl.h"
#include "sql/statistics/sample.h"
#include "sql/statistics/store.h"

namespace quorate::sql {

using runtime::Task;

// What a transaction keeps for its own plans; earlier ones count once it has committed.
constexpr size_t kAnalyzedMax = 256;

StatisticsPtr SessionWorld::table_statistics(const TableDescriptor& table) const {
  for (auto own = analyzed.rbegin(); own != analyzed.rend(); ++own)
    if ((*own)->storage == table.storage) return *own;
  return node_.table_statistics->find(table.storage);
}

Task<Status> SessionImpl::analyze_tables(const VacuumStatement* s, Invocation r) {
  const bool named = !s->tables.empty();
  std::vector<TablePtr> tables;
  if (!named) tables = catalog_->tables(world_.database);
  for (const TablePtr& table : s->tables)
    for (const TablePtr& part : with_partitions(*catalog_, table))
      if (!part->partition_key) tables.push_back(part);
  const Rights rights = world_.rights();
  const bool owns_all = rights.acts_as(catalog_->database(world_.database_name)->ownership.owner);
  std::erase_if(tables, [&](const TablePtr& t) {
    if (is_other_temporary_schema(world_.search_path(), catalog_->schema(t->schema)->name) ||
        (!named && !can_be_analyzed(*t)))
      return true;
    const std::string verb = s->vacuum ? "vacuum" : "analyze";
    const bool allowed = owns_all || rights.acts_as(t->ownership.owner);
    if (allowed && can_be_analyzed(*t)) return false;
    warn(r.sink, SqlState("01000"),
         "skipping \"" + t->name + "\" --- " +
             (allowed ? "cannot " + verb + " non-tables or special system tables"
                      : "only table or database owner can " + verb + " it"));
    return true;
  });
  if (!node_.client.active(Version::kFullCatalog)) co_return Status();
  if (r.commits && !in_block() && txn_ == nullptr) drop_catalog();  // schema changes need not wait
  SampleOptions options;
  options.cancel = cancel_.token();
  // What rests on a transaction's writes is committed or rolled back with them.
  if (txn_ != nullptr && has_writes()) {
    options.txn = txn_.get();
    begin_statement();
  }
  for (const TablePtr& table : tables) {
    CO_ASSIGN_OR_RETURN(const StatisticsPtr made,
                        co_await sample_table(&node_.client, table, options));
    if (options.txn == nullptr) {
      CO_RETURN_IF_ERROR(co_await statistics_store::publish(
          &node_.client, node_.table_statistics.get(), made, options.cancel));
      continue;
    }
    CO_RETURN_IF_ERROR(statistics_store::add(options.txn, *made));
    if (world_.analyzed.size() == kAnalyzedMax) world_.analyzed.erase(world_.analyzed.begin());
    world_.analyzed.push_back(made);
  }
  co_return Status();
}

// They are read back, since a savepoint may have undone some. After a failure the node finds them
// as other nodes do.
Task<void> SessionImpl::share_statistics(bool committed) {
  const std::vector<StatisticsPtr> made = std::exchange(world_.analyzed, {});
  Status loaded;
  for (size_t i = 0; committed && loaded.ok() && i < made.size(); ++i)
    loaded = co_await statistics_store::load(&node_.client, node_.table_statistics.get(),
                                             made[i]->storage, made[i]->taken);
}

}  // namespace quorate::sql
