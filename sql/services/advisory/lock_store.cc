#include "sql/services/advisory/lock_store.h"

#include "base/archive.h"
#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/reserved_tables.h"

namespace quorate::sql::advisory {

using catalog_store::get_row;
using runtime::Task;

namespace {

constexpr IndexId kQueueIndex{1}, kLeaseIndex{2};

template <class T>
struct Versioned {
  uint8_t format = 1;
  T value;
  template <class A>
  void serialize(A& a) {
    a(format, value);
  }
};

Bytes prefix_of(IndexId index) {
  return range::keys::index_prefix(reserved_table::kAdvisoryLocks, index);
}

Bytes key_of(const LockName& name) {
  Bytes key = prefix_of(kQueueIndex);
  put_ordered_u32(name.database, key);
  put_ordered_u32(name.parts, key);
  put_ordered_u64(name.key, key);
  return key;
}

Bytes key_of(const LeaseId& lease) {
  Bytes key = prefix_of(kLeaseIndex);
  put_ordered_u64(lease.node, key);
  put_ordered_u64(lease.began, key);
  return key;
}

Result<LockName> name_in(BytesView key) {
  key.remove_prefix(prefix_of(kQueueIndex).size());
  LockName name;
  if (take_ordered_u32(key, name.database) && take_ordered_u32(key, name.parts) &&
      take_ordered_u64(key, name.key))
    return name;
  return corruption("the key of an advisory lock is too short");
}

// An absent row gives an empty queue, or an expiry of zero.
template <class T>
Result<T> value_in(const range::RowSet& rows, size_t i) {
  Versioned<T> row;
  if (rows.present(i)) RETURN_IF_ERROR(decode(rows.value(i), row));
  return std::move(row.value);
}

Task<Result<range::RowSet>> scan_index(txn::Transaction* txn, IndexId index) {
  range::RowSet out;
  txn::ScanOptions options;
  options.span = KeySpan::prefix(prefix_of(index));
  while (!options.span.empty()) {
    KeySpan rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &rest));
    for (size_t i = 0; i < rows.size(); ++i) out.add(rows.key(i), rows.value(i), rows.ts(i));
    options.span = rest;
  }
  co_return std::move(out);
}

// `expired` remembers the leases that the transaction has read.
Task<Status> drop_expired(txn::Transaction* txn, Queue* queue, std::map<LeaseId, bool>* expired) {
  for (const Claim& claim : *queue) {
    if (expired->contains(claim.lease)) continue;
    const Bytes key = key_of(claim.lease);
    CO_ASSIGN_OR_RETURN(const range::RowSet row, co_await get_row(txn, key, txn::LockMode::kNone));
    CO_ASSIGN_OR_RETURN(const Timestamp expiry, value_in<Timestamp>(row, 0));
    (*expired)[claim.lease] = expiry <= txn->read_timestamp();
  }
  std::erase_if(*queue, [expired](const Claim& c) { return expired->at(c.lease); });
  co_return Status();
}

}  // namespace

Result<Queue> queue_in(const range::RowSet& rows, size_t row) { return value_in<Queue>(rows, row); }

Bytes queue_key(const LockName& name) { return key_of(name); }

Task<Result<StoredQueue>> read_queue(txn::Transaction* txn, LockName name, txn::LockMode lock) {
  const Bytes key = key_of(name);
  CO_ASSIGN_OR_RETURN(const range::RowSet row, co_await get_row(txn, key, lock));
  StoredQueue out;
  out.version = row.ts(0);
  CO_ASSIGN_OR_RETURN(out.claims, value_in<Queue>(row, 0));
  const size_t stored = out.claims.size();
  std::map<LeaseId, bool> expired;
  // A locked row may be newer than the snapshot, and so may the leases of its claims.
  if (stored > 0) txn->begin_statement();
  CO_RETURN_IF_ERROR(co_await drop_expired(txn, &out.claims, &expired));
  out.had_expired = out.claims.size() < stored;
  co_return std::move(out);
}

Status write_queue(txn::Transaction* txn, const LockName& name, const StoredQueue& queue) {
  if (queue.claims.empty()) return txn->remove(key_of(name), queue.version);
  const Versioned<Queue> row{.value = queue.claims};
  return txn->put(key_of(name), encode(row), range::kAllColumns, queue.version);
}

Task<Result<Queues>> read_queues(txn::Client* client, runtime::CancelToken cancel) {
  txn::TxnOptions options;
  options.read_only = true;
  auto txn = client->begin(options);
  txn->begin_statement();
  txn->set_cancel(cancel);
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await scan_index(txn.get(), kQueueIndex));
  Queues out;
  std::map<LeaseId, bool> expired;
  for (size_t i = 0; i < rows.size(); ++i) {
    CO_ASSIGN_OR_RETURN(const LockName name, name_in(rows.key(i)));
    CO_ASSIGN_OR_RETURN(Queue queue, value_in<Queue>(rows, i));
    CO_RETURN_IF_ERROR(co_await drop_expired(txn.get(), &queue, &expired));
    out.emplace(name, std::move(queue));
  }
  co_return std::move(out);
}

Task<Status> extend_lease(txn::Client* client, LeaseId lease, Timestamp expiry,
                          Timestamp deadline) {
  auto txn = client->begin({});
  txn->begin_statement();
  const Bytes key = key_of(lease);
  CO_ASSIGN_OR_RETURN(const range::RowSet old,
                      co_await get_row(txn.get(), key, txn::LockMode::kNone));
  CO_ASSIGN_OR_RETURN(const Timestamp stored, value_in<Timestamp>(old, 0));
  const Versioned<Timestamp> row{.value = std::max(stored, expiry)};
  CO_RETURN_IF_ERROR(txn->put(key, encode(row), range::kAllColumns, old.ts(0)));
  txn->set_deadline({deadline, nullptr});
  co_return co_await txn->commit();
}

Task<Status> remove_expired(txn::Client* client) {
  const runtime::CancelToken never;
  CO_ASSIGN_OR_RETURN(const Queues queues, co_await read_queues(client, never));
  for (const auto& entry : queues) {
    if (!entry.second.empty()) continue;
    auto txn = client->begin({});
    txn->begin_statement();
    CO_ASSIGN_OR_RETURN(const StoredQueue queue,
                        co_await read_queue(txn.get(), entry.first, txn::LockMode::kExclusive));
    CO_RETURN_IF_ERROR(write_queue(txn.get(), entry.first, queue));
    CO_RETURN_IF_ERROR(co_await txn->commit());
  }
  auto txn = client->begin({});
  txn->begin_statement();
  CO_ASSIGN_OR_RETURN(const range::RowSet leases, co_await scan_index(txn.get(), kLeaseIndex));
  for (size_t i = 0; i < leases.size(); ++i) {
    CO_ASSIGN_OR_RETURN(const Timestamp expiry, value_in<Timestamp>(leases, i));
    if (expiry <= txn->read_timestamp())
      CO_RETURN_IF_ERROR(txn->remove(leases.key(i), leases.ts(i)));
  }
  co_return co_await txn->commit();
}

}  // namespace quorate::sql::advisory
