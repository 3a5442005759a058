#include "sql/catalog/conversion.h"

#include "runtime/sync.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/storage_use.h"

namespace quorate::sql {

using runtime::Task;

namespace {

Status remove_offline_marks(txn::Transaction* txn, const CatalogData& data, ChangeList* changed) {
  for (const DatabaseDescriptor* database : data.databases()) {
    for (const TablePtr& old : data.tables(database->oid)) {
      if (!old->offline_until) continue;
      TableDescriptor table = *old;
      table.format = std::max(table.format, TableDescriptor::kFormat);
      table.version = changed->version;
      table.offline_until = Timestamp();
      table.offline_by = NodeId();
      RETURN_IF_ERROR(txn->put(catalog_store::descriptor_key(table.oid),
                               catalog_store::encode_descriptor(table), range::kAllColumns,
                               data.stored_at(table.oid)));
      changed->objects.push_back(table.oid);
    }
  }
  std::ranges::sort(changed->objects);
  return {};
}

// Release 0.2 could give a table a storage id that the head had not reached.
Oid first_unused_oid(const CatalogHead& head, const CatalogData& data,
                     std::span<const Garbage> garbage) {
  uint64_t next = head.next_oid;
  for (const TableId storage : data.used_storage()) next = std::max(next, storage.value + 1);
  for (const Garbage& g : garbage) next = std::max(next, g.storage.value + 1);
  return static_cast<Oid>(next);
}

Task<Status> commit_conversion(txn::Client* client, runtime::CancelToken cancel) {
  const auto txn = client->begin({});
  txn->begin_statement();
  txn->set_cancel(cancel);
  CO_RETURN_IF_ERROR(co_await catalog_store::lock_changes(txn.get()));
  CO_RETURN_IF_ERROR(co_await txn->advance(client->now()));
  CO_ASSIGN_OR_RETURN(const catalog_store::HeadRow row,
                      co_await catalog_store::read_head(txn.get(), txn::LockMode::kNone));
  if (row.head.table_locks) {
    co_await txn->rollback();
    co_return Status();
  }
  CO_ASSIGN_OR_RETURN(const CatalogData data, co_await catalog_store::load(txn.get(), row));
  CO_ASSIGN_OR_RETURN(const std::vector<Garbage> garbage, co_await list_garbage(txn.get()));
  CatalogHead head = row.head;
  head.use_table_locks();
  head.next_oid = first_unused_oid(head, data, garbage);
  ChangeList changed;
  changed.version = ++head.version;
  CO_RETURN_IF_ERROR(remove_offline_marks(txn.get(), data, &changed));
  CO_RETURN_IF_ERROR(txn->put(catalog_store::change_list_key(head.version), encode(changed),
                              range::kAllColumns, std::nullopt));
  CO_RETURN_IF_ERROR(
      txn->put(catalog_store::head_key(), encode(head), range::kAllColumns, row.base));
  CO_RETURN_IF_ERROR(co_await txn->commit());
  client->env().log.info("converted the catalog of an earlier release");
  co_return Status();
}

// Once the head is converted, a lease is renewed only before it expires. So if this finds none, there
// will never be one again, and all commits under them lie below the transaction's timestamp.
Task<Result<bool>> has_version_leases(txn::Transaction* txn, ConversionOptions options) {
  const Bytes ignored = catalog_store::lease_key(options.ignored_node);
  txn::ScanOptions scan;
  scan.span = catalog_store::leases_span();
  while (!scan.span.empty()) {
    KeySpan rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(scan, &rest));
    for (size_t i = 0; i < rows.size(); ++i) {
      if (rows.key(i) == ignored) continue;
      NodeLease lease;
      CO_RETURN_IF_ERROR(decode(rows.value(i), lease));
      // A node with a slow clock uses its lease for longer.
      for (const auto& [version, expiry] : lease.versions)
        if (expiry.add_micros(options.max_clock_offset_micros) > txn->read_timestamp())
          co_return true;
    }
    scan.span = rest;
  }
  co_return false;
}

}  // namespace

Task<Status> convert_catalog(txn::Client* client, ConversionOptions options,
                             runtime::CancelToken cancel) {
  for (bool logged = false;;) {
    const auto txn = client->begin({.read_only = true});
    txn->begin_statement();
    txn->set_cancel(cancel);
    CO_ASSIGN_OR_RETURN(const catalog_store::HeadRow row,
                        co_await catalog_store::read_head(txn.get(), txn::LockMode::kNone));
    if (!row.present) co_return unavailable("the cluster has no catalog yet");
    if (!row.head.table_locks) {
      CO_RETURN_IF_ERROR(co_await commit_conversion(client, cancel));
      continue;
    }
    CO_ASSIGN_OR_RETURN(const bool leased, co_await has_version_leases(txn.get(), options));
    co_await txn->rollback();
    if (!leased) co_return Status();
    if (!std::exchange(logged, true))
      client->env().log.info(
          "waiting until the catalog leases of the earlier release have expired or their "
          "transactions have ended");
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*client->env().executor, options.poll, cancel));
  }
}

}  // namespace quorate::sql
