#include "sql/context/own_statistics.h"

#include "base/mark.h"
#include "sql/catalog/attachment.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/context/context.h"
#include "sql/plan/sampled_expressions.h"
#include "sql/statistics/sample.h"
#include "sql/statistics/store.h"
#include "sql/system/activity.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// What a transaction keeps for its own plans; earlier ones count once it has committed.
constexpr size_t kAnalyzedMax = 256;
// A table that had more rows before is left to the automatic ANALYZE, which sees them all.
constexpr double kRowsBeforeLoadMax = 1000;
// So are the tables that a transaction loads after so many others, since each sample takes memory.
constexpr size_t kSampledLoadsMax = 16;
// The client waits for the answer to a statement that has succeeded, and has not asked for these.
constexpr runtime::Duration kUnaskedStatisticsPatience = std::chrono::seconds(3);
constexpr size_t kCopiedLoadBytesMax = 1u << 20;

bool takes_own_statistics(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  return can_be_analyzed(table) && !is_attached(table) &&
         !is_temporary_schema(catalog, table.schema);
}

// The stored size is a coarse estimate, above all for a small table.
bool has_outgrown(double counted, double stored) {
  constexpr double kStoredRowsError = 20'000;
  return stored > 2 * counted + kStoredRowsError;
}

Task<Status> publish_unasked(NodeContext* node, StatisticsPtr made) {
  runtime::Executor* executor = node->client.env().executor;
  runtime::CancelSource limit;
  const runtime::CancelToken token = limit.token();
  const runtime::TimerId timer = executor->schedule_after(
      kUnaskedStatisticsPatience,
      [limit]() mutable { limit.cancel(unavailable("statistics cannot be stored now")); });
  const Status done =
      co_await statistics_store::publish(&node->client, node->table_statistics.get(), made, token);
  if (!token.cancelled()) executor->cancel_timer(timer);
  co_return done;
}

// Returns when the other nodes have read the stored statistics, or after a second. It sends the
// notice that follows ANALYZE, but names no database, so that no counter is reset.
Task<void> announce_statistics(SessionContext* session) {
  NodeContext& node = session->node;
  if (node.server->activity() == nullptr) co_return;
  ActivityRequest notice;
  notice.usage_reset.emplace().analyzed = true;
  co_await node.server->activity()->gather(*node.client.env().executor, notice, session->cancel);
}

Task<Status> publish_load(SessionContext* session, RowSample* sample) {
  NodeContext& node = session->node;
  if (has_outgrown(sample->rows_seen(), node.server->table_rows(sample->table())))
    co_return Status();
  SampleOptions options;
  options.cancel = session->cancel;
  const Timestamp taken = node.client.now();
  CO_ASSIGN_OR_RETURN(const StatisticsPtr made,
                      co_await summarize_sample(&node.client, sample, taken, options));
  MARK("sql: a load leaves statistics");
  co_return co_await publish_unasked(&node, made);
}

}  // namespace

void OwnStatistics::note_analyzed(const StatisticsPtr& made) {
  std::vector<StatisticsPtr>& analyzed = session_.transaction.analyzed;
  if (analyzed.size() == kAnalyzedMax) analyzed.erase(analyzed.begin());
  analyzed.push_back(made);
  analyzed_ = analyzed;
  loads_[made->storage] = Load();
}

bool OwnStatistics::wants_sample(const TableDescriptor& table) const {
  const CatalogPtr& catalog = session_.transaction.catalog;
  if (catalog == nullptr || loads_.size() > kSampledLoadsMax ||
      !takes_own_statistics(*catalog, table))
    return false;
  const StatisticsPtr known = session_.table_statistics(table);
  return known == nullptr || known->rows <= kRowsBeforeLoadMax;
}

Status OwnStatistics::add_row(Load* load, BytesView key, BytesView value) const {
  if (load->sample != nullptr) return load->sample->add(key, value);
  load->first_rows.emplace_back(key, value);
  load->first_bytes += key.size() + value.size();
  if (static_cast<double>(load->first_rows.size()) < kLoadedRowsMin &&
      load->first_bytes < kCopiedLoadBytesMax)
    return Status();
  load->sample = std::make_unique<RowSample>(
      load->table, sampled_expressions(load->table, session_.transaction.catalog),
      RowSample::Effort::kLight);
  for (const auto& row : std::exchange(load->first_rows, {}))
    RETURN_IF_ERROR(load->sample->add(row.first, row.second));
  return Status();
}

void OwnStatistics::note_loaded_row(const TablePtr& table, BytesView key, BytesView value) {
  ++rows_noted_;
  const auto [at, fresh] = loads_.try_emplace(table->storage);
  Load& load = at->second;
  if (fresh && wants_sample(*table)) load.table = table;
  if (load.table == nullptr) return;
  // Another descriptor means that the transaction has altered the table.
  if (load.table != table || !add_row(&load, key, value).ok()) load = Load();
}

bool OwnStatistics::has_work() const {
  return !analyzed_.empty() ||
         std::ranges::any_of(loads_, [](const auto& load) { return load.second.is_large(); });
}

// A sample cannot tell which of its rows were undone.
void OwnStatistics::undo_statement(uint64_t mark) {
  if (mark < rows_noted_) loads_.clear();
  rows_noted_ = mark;
}

Task<void> OwnStatistics::rollback_to(uint64_t mark) {
  undo_statement(mark);
  co_return;
}

// Those of ANALYZE are read back, since a savepoint may have undone some. After a failure the nodes
// find them by polling, and the automatic ANALYZE makes up for those of a load.
Task<void> OwnStatistics::end(TransactionEnd how) {
  if (!how.committed || !has_work()) co_return;
  NodeContext& node = session_.node;
  Status done;
  for (size_t i = 0; done.ok() && i < analyzed_.size(); ++i)
    done = co_await statistics_store::load(&node.client, node.table_statistics.get(),
                                           analyzed_[i]->storage, analyzed_[i]->taken);
  for (const auto& load : loads_) {
    if (!done.ok() || !load.second.is_large()) continue;
    done = co_await publish_load(&session_, load.second.sample.get());
  }
  co_await announce_statistics(&session_);
}

Task<void> analyze_after_index(SessionContext* session, TablePtr table) {
  NodeContext& node = session->node;
  CatalogPtr catalog = node.catalog.last_known();
  if (!takes_own_statistics(*catalog, *table)) co_return;
  const StatisticsPtr known = session->table_statistics(*table);
  const double stored = node.server->table_rows(*table), counted = known ? known->rows : 0;
  if (std::max(stored, counted) < OwnStatistics::kLoadedRowsMin) co_return;
  SampleOptions options;
  options.cancel = session->cancel;
  options.expressions = sampled_expressions(table, catalog);
  catalog.reset();  // a schema change would wait for it
  bool fits = counted > kRowsBeforeLoadMax && !has_outgrown(counted, stored);
  for (const SampledExpression& e : options.expressions)
    fits = fits && std::ranges::count(known->expressions, e.sql, &ExpressionStatistics::sql) > 0;
  if (fits) co_return;
  const Result<StatisticsPtr> made = co_await sample_table(&node.client, table, options);
  if (!made.ok() || (*made)->rows < OwnStatistics::kLoadedRowsMin) co_return;
  MARK("sql: a new index leaves statistics");
  const StatisticsPtr large = *made;
  const Status stored_now = co_await publish_unasked(&node, large);
  if (stored_now.ok()) co_await announce_statistics(session);
}

}  // namespace quorate::sql
