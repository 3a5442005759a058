// ATTACH PARTITION does not wait for those who read the parent, and their reads cover none of the new
// partition's keys. So no refresh would notice its rows (safety: partitions-read).
#pragma once

#include "sql/catalog/catalog_data.h"
#include "sql/catalog/locks/transaction_locks.h"

namespace quorate::sql {

// Whether one of the tables is partitioned, and has changed its shape since `snapshot`.
inline bool has_newer_partitions(const CatalogData& data, const TableUses& tables,
                                 Timestamp snapshot) {
  return std::ranges::any_of(tables, [&](const TableUse& use) {
    if (data.stored_at(use.table) <= snapshot) return false;
    const TablePtr table = data.table(use.table);
    return table != nullptr && table->partition_key && data.dates(use.table).shape > snapshot;
  });
}

// 40001 if that is so for a table that the transaction holds.
inline Status check_partitions(const CatalogData& data, const locks::TransactionLocks& held,
                               Timestamp snapshot) {
  if (data.published_at() <= snapshot) return {};
  for (const locks::Entry& entry : held.holder().entries)
    if (entry.serial == 0 && has_newer_partitions(data, *entry.tables, snapshot))
      return aborted("could not serialize access due to a partition that was attached meanwhile");
  return {};
}

}  // namespace quorate::sql
