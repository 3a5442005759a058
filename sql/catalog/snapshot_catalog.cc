#include "sql/catalog/snapshot_catalog.h"

#include "sql/catalog/catalog_store.h"

namespace quorate::sql {

runtime::Task<Result<CatalogPtr>> SnapshotCatalog::read(txn::Transaction* txn, CatalogPtr known) {
  if (catalog_ != nullptr && snapshot_ == txn->read_timestamp()) co_return catalog_;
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

}  // namespace quorate::sql
