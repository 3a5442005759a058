#include "sql/jobs/subscription_state.h"

#include "base/archive.h"
#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/reserved_tables.h"

namespace quorate::sql {

using runtime::Task;

constexpr uint8_t kSubscriptionStates = 1, kSubscribedTables = 2, kSubscribedNameLists = 3;

void SubscribedNames::add(const CatalogSnapshot& catalog, Oid table) {
  if (const TablePtr found = catalog.table(table))
    tables[{catalog.schema(found->schema)->name, found->name}] = table;
}

Bytes SubscriptionRows::key(uint8_t index, Oid table) const {
  Bytes out = range::keys::index_prefix(reserved_table::kSubscriptions, IndexId(index));
  put_ordered_u64(subscription_, out);
  if (table != 0) put_ordered_u64(table, out);
  return out;
}

Task<Result<SubscriptionState>> SubscriptionRows::get(txn::LockMode lock) const {
  std::vector<Bytes> keys(1, key(kSubscriptionStates));
  const txn::ReadOptions options{.lock = lock};
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn_->get(std::move(keys), options));
  SubscriptionState state;
  if (found.present(0)) CO_RETURN_IF_ERROR(decode(found.value(0), state));
  state.version = found.ts(0);
  co_return std::move(state);
}

Task<Result<SubscribedTables>> SubscriptionRows::tables() const {
  SubscribedTables out;
  for (KeySpan rest = KeySpan::prefix(key(kSubscribedTables)); !rest.empty();) {
    txn::ScanOptions options;
    options.span = rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn_->scan(std::move(options), &rest));
    for (size_t i = 0; i < found.size(); ++i) {
      SubscribedTable row;
      CO_RETURN_IF_ERROR(decode(found.value(i), row));
      row.version = found.ts(i);
      out[row.table] = row;
    }
  }
  co_return std::move(out);
}

Task<Result<SubscribedNames>> SubscriptionRows::names() const {
  std::vector<Bytes> keys(1, key(kSubscribedNameLists));
  const txn::ReadOptions plain;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn_->get(std::move(keys), plain));
  SubscribedNames out;
  if (found.present(0)) CO_RETURN_IF_ERROR(decode(found.value(0), out));
  co_return std::move(out);
}

Status SubscriptionRows::put(const SubscribedNames& names) const {
  if (names.tables.empty()) return txn_->remove(key(kSubscribedNameLists), std::nullopt);
  return txn_->put(key(kSubscribedNameLists), encode(names), range::kAllColumns, std::nullopt);
}

Status SubscriptionRows::put(const SubscriptionState& state) const {
  return txn_->put(key(kSubscriptionStates), encode(state), range::kAllColumns, state.version);
}

Status SubscriptionRows::remove(const SubscriptionState& state) const {
  return txn_->remove(key(kSubscriptionStates), state.version);
}

Status SubscriptionRows::put(const SubscribedTable& table) const {
  return txn_->put(key(kSubscribedTables, table.table), encode(table), range::kAllColumns,
                   std::nullopt);
}

Status SubscriptionRows::remove(const SubscribedTable& table) const {
  return txn_->remove(key(kSubscribedTables, table.table), std::nullopt);
}

}  // namespace quorate::sql
