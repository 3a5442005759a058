#include "sql/statistics/store.h"

#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/reserved_tables.h"

namespace quorate::sql::statistics_store {

using runtime::Task;

namespace {

Bytes key_prefix() { return range::keys::index_prefix(reserved_table::kStatistics, IndexId{1}); }

Bytes key_of(TableId table, Timestamp taken) {
  Bytes key = key_prefix();
  put_ordered_u64(table.value, key);
  put_ordered_u64(taken.packed, key);
  return key;
}

std::unique_ptr<txn::Transaction> begin_reading(txn::Client* client) {
  txn::TxnOptions options;
  options.read_only = true;
  auto txn = client->begin(options);
  txn->begin_statement();
  return txn;
}

struct Entry {
  Bytes key;
  TableId table;
  Timestamp taken, version;
  bool replaced = false;
};

Task<Result<std::vector<Entry>>> list(txn::Transaction* txn) {
  const Bytes prefix = key_prefix();
  txn::ScanOptions scan;
  scan.span = KeySpan::prefix(prefix);
  scan.keys_only = true;
  std::vector<Entry> out;
  while (!scan.span.empty()) {
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(scan, &scan.span));
    for (size_t i = 0; i < rows.size(); ++i) {
      BytesView rest = rows.key(i).substr(prefix.size());
      uint64_t table = 0, taken = 0;
      CHECK(take_ordered_u64(rest, table) && take_ordered_u64(rest, taken));
      if (!out.empty()) out.back().replaced = out.back().table == TableId(table);
      out.push_back({Bytes(rows.key(i)), TableId(table), Timestamp(taken), rows.ts(i), false});
    }
  }
  co_return std::move(out);
}

}  // namespace

Status add(txn::Transaction* txn, const TableStatistics& statistics) {
  const Bytes key = key_of(statistics.storage, statistics.taken);
  return txn->put(key, encode(statistics), range::kAllColumns, Timestamp());
}

Task<Status> publish(txn::Client* client, StatisticsCache* cache, StatisticsPtr statistics,
                     runtime::CancelToken cancel) {
  auto txn = client->begin({});
  txn->set_cancel(cancel);
  txn->begin_statement();
  CO_RETURN_IF_ERROR(add(txn.get(), *statistics));
  CO_RETURN_IF_ERROR(co_await client->commit_until_cancelled(std::move(txn), cancel));
  cache->put(std::move(statistics));
  co_return Status();
}

Task<Status> load(txn::Client* client, StatisticsCache* cache, TableId table, Timestamp taken) {
  const auto txn = begin_reading(client);
  const std::vector<Bytes> keys(1, key_of(table, taken));
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->get(keys, options));
  if (rows.present(0)) {
    auto statistics = std::make_shared<TableStatistics>();
    CO_RETURN_IF_ERROR(decode(rows.value(0), *statistics));
    cache->put(std::move(statistics));
  }
  co_return co_await txn->commit();
}

Task<Status> refresh(txn::Client* client, StatisticsCache* cache) {
  const auto txn = begin_reading(client);
  CO_ASSIGN_OR_RETURN(const std::vector<Entry> entries, co_await list(txn.get()));
  for (const Entry& entry : entries) {
    const StatisticsPtr known = cache->find(entry.table);
    if (entry.replaced || (known != nullptr && known->taken >= entry.taken)) continue;
    CO_RETURN_IF_ERROR(co_await load(client, cache, entry.table, entry.taken));
  }
  co_return co_await txn->commit();
}

Task<Status> remove_obsolete(CatalogManager* catalog, StatisticsCache* cache) {
  const auto txn = catalog->client().begin({});
  txn->begin_statement();
  CO_ASSIGN_OR_RETURN(const std::vector<Entry> entries, co_await list(txn.get()));
  // After the list, so that the catalog knows every table that is in it.
  CO_RETURN_IF_ERROR(co_await catalog->catch_up());
  CatalogPtr snapshot = catalog->last_known();
  std::set<TableId> live;
  for (const DatabaseDescriptor* database : snapshot->databases())
    for (const TablePtr& table : snapshot->tables(database->oid)) live.insert(table->storage);
  snapshot.reset();
  cache->keep_only(live);
  for (const Entry& entry : entries)
    if (entry.replaced || !live.contains(entry.table))
      CO_RETURN_IF_ERROR(txn->remove(entry.key, entry.version));
  co_return co_await txn->commit();
}

}  // namespace quorate::sql::statistics_store
