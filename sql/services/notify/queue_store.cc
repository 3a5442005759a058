#include "sql/services/notify/queue_store.h"

#include "base/archive.h"
#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/reserved_tables.h"

namespace quorate::sql::notify {

using runtime::Task;

namespace {

constexpr size_t kPartBytes = 8192;    // a row ends with the notification that reaches this
constexpr size_t kRemovalRows = 1024;  // of one transaction

struct Part {
  uint8_t format = 1;
  std::vector<Notification> list;
  template <class A>
  void serialize(A& a) {
    a(format, list);
  }
};

Bytes key_at(Timestamp deadline) {
  Bytes key = range::keys::index_prefix(reserved_table::kNotifications, IndexId{1});
  put_ordered_u64(deadline.packed, key);
  return key;
}

txn::ScanOptions keys_between(Timestamp from, Timestamp to) {
  txn::ScanOptions options;
  options.span = KeySpan{key_at(from), key_at(to)};
  options.keys_only = true;
  return options;
}

}  // namespace

Status append(txn::Transaction* txn, Timestamp deadline,
              std::span<const Notification* const> list) {
  for (uint32_t at = 0; at < list.size();) {
    Bytes key = key_at(deadline);
    put_ordered_u64(txn->id().high, key);
    put_ordered_u64(txn->id().low, key);
    put_ordered_u32(at, key);
    Part part;
    for (size_t bytes = 0; at < list.size() && bytes < kPartBytes; ++at) {
      part.list.push_back(*list[at]);
      bytes += list[at]->bytes();
    }
    RETURN_IF_ERROR(txn->put(key, encode(part), range::kAllColumns, Timestamp()));
  }
  return Status();
}

Task<Status> hold_back(txn::Client* client, Timestamp deadline, runtime::CancelToken cancel) {
  txn::TxnOptions options;
  options.as_of = client->now();
  auto txn = client->begin(options);
  txn->begin_statement();
  txn->set_cancel(cancel);
  const txn::ScanOptions keys = keys_between(deadline, deadline.next());
  KeySpan rest;
  const Result<range::RowSet> rows = co_await txn->scan(keys, &rest);
  co_return rows.status();
}

Task<Result<std::set<Position>>> find_rows(txn::Transaction* txn, Timestamp from, Position after) {
  std::set<Position> found;
  txn::ScanOptions options = keys_between(from, Timestamp::max());
  while (!options.span.empty()) {
    KeySpan rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &rest));
    for (size_t i = 0; i < rows.size(); ++i) {
      if (rows.ts(i) < after.committed) continue;
      Position position{rows.ts(i), Bytes(rows.key(i))};
      if (after < position) found.insert(std::move(position));
      if (found.size() > kPositionsMax) found.erase(std::prev(found.end()));
    }
    options.span = rest;
  }
  co_return std::move(found);
}

Task<Result<std::vector<Notification>>> read_rows(txn::Transaction* txn, std::vector<Bytes> keys) {
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->get(std::move(keys), options));
  std::vector<Notification> out;
  for (size_t i = 0; i < rows.size(); ++i) {
    Part part;
    CO_RETURN_IF_ERROR(decode(rows.value(i), part));
    for (Notification& n : part.list) out.push_back(std::move(n));
  }
  co_return std::move(out);
}

Task<Status> remove_old_rows(txn::Client* client, Timestamp now) {
  txn::ScanOptions options = keys_between(Timestamp(), now.add_micros(-kRetentionMicros));
  options.rows_max = kRemovalRows;
  while (!options.span.empty()) {
    auto txn = client->begin({});
    txn->begin_statement();
    KeySpan rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &rest));
    if (txn->read_timestamp() < now) co_return aborted("the clock has gone back");
    for (size_t i = 0; i < rows.size(); ++i)
      CO_RETURN_IF_ERROR(txn->remove(rows.key(i), rows.ts(i)));
    CO_RETURN_IF_ERROR(co_await txn->commit());
    options.span = rest;
  }
  co_return Status();
}

}  // namespace quorate::sql::notify
