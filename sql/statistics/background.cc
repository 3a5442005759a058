#include "sql/statistics/background.h"

#include <algorithm>

#include "runtime/contain.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/jobs/periodic.h"
#include "sql/statistics/sample.h"
#include "sql/statistics/store.h"
#include "values/types/text_io.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kFollowInterval = std::chrono::seconds(2);
constexpr runtime::Duration kRenewInterval = std::chrono::seconds(8);
// A round pauses after so many tables, so that its share of the CPU does not grow with the catalog.
constexpr size_t kTablesBetweenPauses = 100;
constexpr runtime::Duration kRoundPause = std::chrono::milliseconds(50);
constexpr std::chrono::microseconds kStatisticsAgeMax = std::chrono::hours(6);

// By half, and by at least 50 rows.
bool size_changed(double a, double b) { return differ_by(1.5, a + 100, b + 100); }

bool is_switched_off(const TableDescriptor& table) {
  constexpr std::string_view kOption = "autovacuum_enabled=";
  for (std::string_view parameter : table.hints.parameters) {
    if (!parameter.starts_with(kOption)) continue;
    const Result<Datum> on =
        input_text({oid::kBool, -1}, parameter.substr(kOption.size()), IoContext());
    return on.ok() && !on->as_bool();
  }
  return false;
}

std::vector<TablePtr> permanent_tables(const CatalogSnapshot& catalog) {
  std::vector<TablePtr> out;
  for (const DatabaseDescriptor* database : catalog.databases())
    for (const TablePtr& t : catalog.tables(database->oid))
      if (can_be_analyzed(*t) && !is_temporary_schema(catalog, t->schema)) out.push_back(t);
  return out;
}

// Only a leaseholder can read in place.
bool leads_first_range(txn::Client& client, const TableDescriptor& table) {
  const Bytes key = primary_prefix(table);
  range::RowSet none;
  return client.try_get({&key, 1}, range::kAllColumns, &none);
}

struct Renewal {
  CatalogManager* catalog;
  StatisticsCache* cache;
  std::function<double(const TableDescriptor&)> stored_rows;
  ExpressionsOf expressions_of;
  OnAnalyzed analyzed;
  // stored_rows at the last analysis. It may stay far from the count: a node need not hold all
  // ranges of a table.
  std::map<TableId, double> analyzed_at = {};

  bool is_due(TableId table, double rows) const {
    const StatisticsPtr known = cache->find(table);
    if (known == nullptr) return size_changed(0, rows);
    if (known->taken.add_micros(kStatisticsAgeMax.count()) < catalog->client().now()) return true;
    const auto last = analyzed_at.find(table);
    return size_changed(known->rows, rows) &&
           (last == analyzed_at.end() || size_changed(last->second, rows));
  }

  Task<Status> analyze(TablePtr table, double rows) {
    if (!is_due(table->storage, rows)) co_return Status();  // ANALYZE has run meanwhile
    txn::Client* client = &catalog->client();
    SampleOptions options;
    options.automatic = true;
    options.expressions = expressions_of(table, catalog->last_known());
    CO_ASSIGN_OR_RETURN(const StatisticsPtr made, co_await sample_table(client, table, options));
    CO_RETURN_IF_ERROR(co_await statistics_store::publish(client, cache, made, options.cancel));
    analyzed_at[table->storage] = rows;
    Task<void> telling = analyzed(table);
    co_await telling;
    co_return Status();
  }

  Task<Status> round() {
    runtime::Env& env = catalog->client().env();
    const std::vector<TablePtr> tables = permanent_tables(*catalog->last_known());
    std::multimap<double, TablePtr> due;  // the smallest first
    size_t seen = 0;
    for (const TablePtr& table : tables) {
      co_await runtime::yield(*env.executor);
      if (++seen % kTablesBetweenPauses == 0)
        CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, kRoundPause));
      if (is_switched_off(*table) || !leads_first_range(catalog->client(), *table)) continue;
      const double rows = stored_rows(*table);
      if (is_due(table->storage, rows)) due.emplace(rows, table);
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, kSampleLag));
    for (const auto& entry : due) {
      Task<Status> work =
          runtime::contained(&env, "analyzing a table", analyze(entry.second, entry.first));
      const Status done = co_await work;
      if (!done.ok()) env.log.debug("could not analyze {}: {}", entry.second->name, done.message());
    }
    std::erase_if(analyzed_at, [this](const auto& e) { return cache->find(e.first) == nullptr; });
    co_return co_await statistics_store::remove_obsolete(catalog, cache);
  }
};

}  // namespace

Task<void> follow_statistics(txn::Client* client, StatisticsCache* cache) {
  return run_periodically(&client->env(), {.name = "reading statistics",
                                           .interval = kFollowInterval,
                                           .at_once = true,
                                           .round = [client, cache] {
                                             return statistics_store::refresh(client, cache);
                                           }});
}

Task<void> renew_statistics(CatalogManager* catalog, StatisticsCache* cache,
                            std::function<double(const TableDescriptor&)> stored_rows,
                            ExpressionsOf expressions_of, OnAnalyzed analyzed) {
  const auto renewal = std::make_shared<Renewal>(
      Renewal{catalog, cache, std::move(stored_rows), expressions_of, std::move(analyzed)});
  return run_periodically(&catalog->client().env(),
                          {.name = "renewing statistics",
                           .interval = kRenewInterval,
                           .round = [renewal] { return renewal->round(); }});
}

}  // namespace quorate::sql
