#include "sql/schema/garbage.h"

#include "range/interleaving.h"
#include "range/keys.h"
#include "runtime/sync.h"
#include "sql/catalog/storage_use.h"
#include "txn/read/interleaved_reads.h"

namespace quorate::sql {

using runtime::Task;

namespace {

// Between two chunks of rows that nobody waits to be gone.
constexpr runtime::Duration kGarbagePause = std::chrono::milliseconds(2);

// The garbage of the catalog version that was published at that time.
Task<Result<std::vector<Garbage>>> garbage_up_to(txn::Client* client, Timestamp published) {
  txn::TxnOptions options;
  options.read_only = true;
  auto txn = client->begin(options);
  txn->begin_statement();
  CO_RETURN_IF_ERROR(co_await txn->advance(published));
  CO_ASSIGN_OR_RETURN(std::vector<Garbage> list, co_await list_garbage(txn.get()));
  co_await txn->rollback();
  std::erase_if(list, [published](const Garbage& g) { return g.since > published; });
  co_return std::move(list);
}

Task<Status> clear_span(txn::Client* client, KeySpan rest, Timestamp dropped) {
  while (!rest.empty()) {
    CO_ASSIGN_OR_RETURN(rest, co_await client->clear(std::move(rest), dropped));
    // In nobody's way.
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*client->env().executor, kGarbagePause, {}));
  }
  co_return Status();
}

// A prefix without any live row is not found. What it holds is collected as old versions are.
Task<Status> clear_sections(txn::Client* client, const Garbage* table) {
  const txn::ScanOptions forward;
  for (KeySpan rest = range::keys::group_span(table->group);;) {
    auto txn = client->begin({});
    txn->begin_statement();
    CO_ASSIGN_OR_RETURN(const Bytes next, co_await txn::probe(txn.get(), rest, &forward));
    co_await txn->rollback();
    if (next.empty()) co_return Status();
    const BytesView prefix = range::keys::through_prefix(next);
    CO_RETURN_IF_ERROR(co_await clear_span(
        client, range::keys::table_section(prefix, table->storage), table->since));
    rest.start = prefix_successor(prefix);
  }
}

Task<Status> remove_table(txn::Client* client, const Garbage* table) {
  KeySpan rows = KeySpan::prefix(range::keys::table_prefix(table->storage));
  CO_RETURN_IF_ERROR(co_await clear_span(client, std::move(rows), table->since));
  if (table->group != 0) CO_RETURN_IF_ERROR(co_await clear_sections(client, table));
  auto txn = client->begin({});
  txn->begin_statement();
  CO_RETURN_IF_ERROR(txn->remove(catalog_store::garbage_key(table->storage), table->since));
  co_return co_await txn->commit();
}

}  // namespace

Task<Status> remove_garbage(CatalogManager* manager) {
  const auto catalog = std::static_pointer_cast<const CatalogData>(manager->last_known());
  const Timestamp published = catalog->published_at();
  CO_ASSIGN_OR_RETURN(const std::vector<Garbage> list,
                      co_await garbage_up_to(&manager->client(), published));
  // A long history holds many dropped tables. Their ranges need not refuse each in every round.
  const int64_t history = manager->client().history_settings->get().history;
  for (const Garbage& table : list) {
    if (history != 0 && table.since.add_micros(history * 1'000'000) > manager->client().now())
      continue;
    if (!catalog->storage_users(table.storage).empty()) continue;
    Status removed = co_await remove_table(&manager->client(), &table);
    // Where it may still be read, another time.
    if (!removed.ok() && removed.code() != StatusCode::kUnavailable) co_return removed;
  }
  co_return Status();
}

Task<Status> warn_of_shared_storage(CatalogManager* manager) {
  const Timestamp published = manager->last_known()->published_at();
  CO_ASSIGN_OR_RETURN(const std::vector<Garbage> list,
                      co_await garbage_up_to(&manager->client(), published));
  const CatalogPtr catalog = manager->last_known();
  for (const SharedStorage& shared : shared_storage(*catalog, list)) {
    std::string names;
    for (const TablePtr& t : shared.tables)
      names += (names.empty() ? "" : " and ") + full_name(*catalog, *t);
    manager->client().env().log.warning(
        "storage is shared by {}{}: rows may be mixed or missing; run quorate.verify()", names,
        shared.garbage ? " and a dropped table" : "");
  }
  co_return Status();
}

}  // namespace quorate::sql
