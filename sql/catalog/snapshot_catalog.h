// The catalog as of a transaction's snapshot. A READ ONLY block above READ COMMITTED shows it in
// pg_catalog and information_schema, so that a dump's definitions and rows are of one time.
//
// The catalog's head is read by the transaction itself. So its snapshot can't move past a schema
// change afterwards: that gives 40001, as for any row that it has read.
#pragma once

#include "runtime/task.h"
#include "sql/catalog/catalog.h"

namespace quorate::txn {
class Transaction;
}

namespace quorate::sql {

class SnapshotCatalog {
 public:
  // `known` is any published version. It spares the loading if it is the right one.
  runtime::Task<Result<CatalogPtr>> read(txn::Transaction* txn, CatalogPtr known);

 private:
  CatalogPtr catalog_;
  Timestamp snapshot_;  // at which `catalog_` was read
};

}  // namespace quorate::sql
