// How far each subscription has come. The indexes of reserved_table::kSubscriptions; frozen: on disk.
//
//   1  subscription          its SubscriptionState
//   2  subscription, table   a SubscribedTable
//   3  subscription          its SubscribedNames
//
// No backup holds them. So a restored subscription has the default state: disabled, without a slot.
// Whoever writes any of these rows rewrites the first, as read under its lock. That makes them safe
// at every isolation level (safety: applied-once).
#pragma once

#include <map>

#include "sql/catalog/catalog.h"
#include "txn/transaction.h"

namespace quorate::sql {

struct SubscriptionState {
  uint8_t format = 1;
  uint64_t job = 0;          // 0: it is disabled
  uint64_t generation = 0;   // rises with each ALTER and each start of a worker
  std::string slot;          // empty: none
  bool slot_is_new = false;  // it may be ahead of `position`
  uint64_t position = 0;     // all transactions that commit below this LSN are applied
  uint64_t skip_lsn = 0;
  // For the views. Times are in microseconds since 2000-01-01.
  int32_t pid = 0;  // 0: no worker runs
  Oid copying = 0;
  int64_t sent = 0, received = 0;
  uint64_t apply_errors = 0, copy_errors = 0;
  template <class A>
  void serialize(A& a) {
    a(format, job, generation, slot, slot_is_new, position, skip_lsn, pid, copying, sent, received,
      apply_errors, copy_errors);
  }

  Timestamp version;  // of the row, as read
};

struct SubscribedTable {
  uint8_t format = 1;
  Oid table = 0;
  bool needs_copy = false;
  uint64_t copied_at = 0;  // the copy has the transactions that commit below this LSN
  template <class A>
  void serialize(A& a) {
    a(format, table, needs_copy, copied_at);
  }

  // Of the row, as read. The row is written when the table is subscribed, when it is copied, and
  // when a user accepts a gap. A later recovery may have lost applied changes.
  Timestamp version;
};
using SubscribedTables = std::map<Oid, SubscribedTable>;

// The publisher names a table in each change. These are the names under which the tables were
// subscribed, so that the worker notices when another table has taken one (safety: bound-by-oid).
struct SubscribedNames {
  uint8_t format = 1;
  std::map<std::pair<std::string, std::string>, Oid> tables;  // by schema and name
  template <class A>
  void serialize(A& a) {
    a(format, tables);
  }

  // Under its present name, unless it has been dropped.
  void add(const CatalogSnapshot& catalog, Oid table);
};

// The rows of one subscription, in the present statement of a transaction.
class SubscriptionRows {
 public:
  SubscriptionRows(txn::Transaction* txn, Oid subscription)
      : txn_(txn), subscription_(subscription) {}

  runtime::Task<Result<SubscriptionState>> read() const { return get(txn::LockMode::kNone); }
  runtime::Task<Result<SubscriptionState>> lock() const { return get(txn::LockMode::kExclusive); }
  // Also those that have been dropped since.
  runtime::Task<Result<SubscribedTables>> tables() const;
  // Empty if an earlier release has subscribed the tables.
  runtime::Task<Result<SubscribedNames>> names() const;

  Status put(const SubscriptionState& state) const;
  Status remove(const SubscriptionState& state) const;
  Status put(const SubscribedTable& table) const;
  Status remove(const SubscribedTable& table) const;
  // Removes the row if there are no names.
  Status put(const SubscribedNames& names) const;

 private:
  runtime::Task<Result<SubscriptionState>> get(txn::LockMode lock) const;
  Bytes key(uint8_t index, Oid table = 0) const;

  txn::Transaction* const txn_;
  const Oid subscription_;
};

}  // namespace quorate::sql
