// The catalog as of a transaction's snapshot. A READ ONLY block above READ COMMITTED shows it in
// pg_catalog and information_schema, so that a dump's definitions and rows are of one time.
//
// The catalog's head is read by the transaction itself. So its snapshot can't move past a schema
// change afterwards: that gives 40001, as for any row that it has read.
#pragma once

#include <set>

#include "runtime/task.h"
#include "sql/catalog/catalog.h"

namespace quorate::txn {
class Transaction;
}

namespace quorate::sql {
namespace locks {
struct Holder;
}

class SnapshotCatalog {
 public:
  // `known` is any published version. It spares the loading if it is the right one.
  runtime::Task<Result<CatalogPtr>> read(txn::Transaction* txn, CatalogPtr known);
  // Null until read() is called.
  const CatalogPtr& last_read() const { return catalog_; }
  // Reads the tables that the block has locked, each once, so that no further row can enter the
  // snapshot. Else an open transaction could draw an id after a dump has read the sequence, and
  // still commit below the dump's snapshot. Only after read().
  runtime::Task<Status> count_locked_tables(txn::Transaction* txn, const locks::Holder* locks);

 private:
  CatalogPtr catalog_;
  Timestamp snapshot_;  // at which `catalog_` was read
  std::set<Oid> counted_;
};

}  // namespace quorate::sql
