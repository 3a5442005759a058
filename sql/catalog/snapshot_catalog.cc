#include "sql/catalog/snapshot_catalog.h"

#include "sql/catalog/catalog_store.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/locks/reactor_locks.h"
#include "sql/catalog/storage_use.h"

namespace quorate::sql {

runtime::Task<Result<CatalogPtr>> SnapshotCatalog::read(txn::Transaction* txn, CatalogPtr known) {
  if (catalog_ != nullptr && snapshot_ == txn->read_timestamp()) co_return catalog_;
  CO_RETURN_IF_ERROR(co_await txn->observe_all_nodes());
  CO_ASSIGN_OR_RETURN(const catalog_store::HeadRow row,
                      co_await catalog_store::read_head(txn, txn::LockMode::kNone));
  if (known->version() == row.head.version) {
    catalog_ = std::move(known);
  } else if (catalog_ == nullptr || catalog_->version() != row.head.version) {
    CO_ASSIGN_OR_RETURN(CatalogData loaded, co_await catalog_store::load(txn, row));
    catalog_ = std::make_shared<const CatalogData>(std::move(loaded));
  }
  snapshot_ = txn->read_timestamp();
  co_return catalog_;
}

runtime::Task<Status> SnapshotCatalog::count_locked_tables(txn::Transaction* txn,
                                                           const locks::Holder* locks) {
  std::vector<Oid> wanted;
  for (const locks::Entry& entry : locks->entries)
    for (const auto& use : *entry.tables)
      if (!counted_.contains(use.table)) wanted.push_back(use.table);
  const range::ScanProgram count{.aggregates = {range::PartialAggregate()}};
  for (const Oid oid : wanted) {
    const TablePtr table = catalog_->table(oid);
    const bool has_rows = table != nullptr && has_storage(*table);
    KeySpan rest = has_rows ? KeySpan::prefix(primary_prefix(*table)) : KeySpan::nothing();
    while (!rest.empty()) {
      range::ScanSummary summary;
      txn::ScanOptions options;
      options.span = rest;
      options.program = &count;
      options.summary = &summary;
      const Result<range::RowSet> read = co_await txn->scan(std::move(options), &rest);
      if (!read.ok()) co_return read.status();
    }
    counted_.insert(oid);
  }
  co_return Status();
}

}  // namespace quorate::sql
