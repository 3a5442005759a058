// Which tables and which garbage name a storage id. No two may (safety: own-storage), but release
// 0.2 could make it so.
#pragma once

#include <span>
#include <vector>

#include "sql/catalog/attachment.h"
#include "sql/catalog/catalog.h"
#include "txn/transaction.h"

namespace quorate::sql {

// The storage of a table that was dropped, truncated or rewritten. Its rows are still to be removed.
struct Garbage {
  TableId storage;
  Timestamp since;
  uint32_t group = 0;  // of an interleaved table
};
// All of it at the transaction's timestamp, by storage id.
runtime::Task<Result<std::vector<Garbage>>> list_garbage(txn::Transaction* txn);
// It counts from the next version of the catalog on.
Status put_garbage(txn::Transaction* txn, const Garbage& garbage);

inline bool has_storage(const TableDescriptor& t) {
  return !t.view && !t.composite && !t.partition_key && !is_attached(t);
}

// The tables of all databases that have storage, by its id.
std::multimap<TableId, TablePtr> tables_by_storage(const CatalogSnapshot& catalog);

struct SharedStorage {
  TableId storage;
  std::vector<TablePtr> tables;  // at least one
  bool garbage = false;          // it is also listed as garbage
};
std::vector<SharedStorage> shared_storage(const CatalogSnapshot& catalog,
                                          std::span<const Garbage> garbage);

// XX001 if a write to the table would change another one.
Status check_own_storage(const CatalogSnapshot& catalog, const TableDescriptor& table);

// database.schema.table
std::string full_name(const CatalogSnapshot& catalog, const TableDescriptor& table);

}  // namespace quorate::sql
