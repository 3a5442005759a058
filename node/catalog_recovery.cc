#include "node/catalog_recovery.h"

#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/next_oid.h"

namespace quorate::node {
namespace {

// Of the catalog's versions, its claims, its OIDs, and the values of each sequence.
constexpr uint32_t kCatalogSkip = 100'000;
// A short sequence skips at most this part of the values that it has left.
constexpr int kSkippedShare = 100;

Status skip_oids(range::Store& store, const KeySpan& span, storage::WriteBatch& writes) {
  const Bytes key = sql::catalog_store::next_oid_key();
  if (!span.contains(key)) return Status();
  storage::ReadView& view = store.engine().view_now();
  ASSIGN_OR_RETURN(const auto row, view.newest(key));
  sql::NextOid next;
  if (row) {
    RETURN_IF_ERROR(decode(row->value, next));
    store.clock().forward(row->ts);
  } else {
    ASSIGN_OR_RETURN(const auto stored, view.newest(sql::catalog_store::head_key()));
    sql::CatalogHead head;
    if (stored) RETURN_IF_ERROR(decode(stored->value, head));
    if (!stored || !head.table_locks) return Status();  // the head still counts them
    next.oid = head.next_oid;
  }
  next.oid += kCatalogSkip;
  writes.remove(storage::Keyspace::kIntent, key);
  writes.put_version(key, store.clock().now(), encode(next));
  return Status();
}

Status skip_sequence(range::Store& store, const sql::SequenceDescriptor& s, const Bytes& key,
                     storage::WriteBatch& writes) {
  storage::ReadView& view = store.engine().view_now();
  ASSIGN_OR_RETURN(const auto row, view.newest(key));
  // An intent belongs to a schema change, which gives the sequence its state.
  const auto intent = view.plains(storage::Keyspace::kIntent, KeySpan::point(key));
  RETURN_IF_ERROR(intent->status());
  if (!row || row->deleted || intent->valid()) return Status();
  sql::SequenceState state;
  RETURN_IF_ERROR(decode(row->value, state));
  const __int128 left =
      (__int128{s.increment > 0 ? s.max : s.min} - state.last_value) / s.increment;
  const __int128 steps = std::min<__int128>(left / kSkippedShare, kCatalogSkip);
  if (steps <= 0) return Status();
  state.last_value = static_cast<int64_t>(state.last_value + steps * s.increment);
  state.is_called = true;
  store.clock().forward(row->ts);
  writes.put_version(key, store.clock().now(), encode(state));
  return Status();
}

}  // namespace

sql::CatalogPtr catalog_in_store(range::Store& store) {
  const auto data = std::make_shared<sql::CatalogData>();
  const auto view = store.engine().view();
  const KeySpan span = sql::catalog_store::descriptors_span();
  for (auto it = view->rows({.span = span, .ts = Timestamp::max()}); it->valid(); it->next())
    (void)sql::catalog_store::decode_descriptor(it->value(), data.get());
  return data;
}

Status skip_counters(range::Store& store, const KeySpan& span, storage::WriteBatch& writes) {
  RETURN_IF_ERROR(skip_oids(store, span, writes));
  const KeySpan sequences{sql::catalog_store::sequence_key(0),
                          sql::catalog_store::sequence_key(UINT32_MAX)};
  if (!span.overlaps(sequences)) return Status();
  const sql::CatalogPtr catalog = catalog_in_store(store);
  for (const sql::DatabaseDescriptor* database : catalog->databases()) {
    for (const sql::SequencePtr& sequence : catalog->sequences(database->oid)) {
      const Bytes key = sql::catalog_store::sequence_key(sequence->oid);
      if (span.contains(key) && !sequence->cycle)
        RETURN_IF_ERROR(skip_sequence(store, *sequence, key, writes));
    }
  }
  return Status();
}

runtime::Task<Status> skip_catalog_ahead(txn::Client* client) {
  const auto txn = client->begin({});
  txn->begin_statement();
  const std::vector<Bytes> keys{sql::catalog_store::head_key(), sql::locks::claims_key()};
  const txn::ReadOptions plain;
  CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->get(keys, plain));
  CO_ASSIGN_OR_RETURN(sql::catalog_store::HeadRow row, sql::catalog_store::head_in(rows));
  if (!row.present) co_return Status();
  sql::locks::Claims claims;
  if (rows.present(1)) CO_RETURN_IF_ERROR(decode(rows.value(1), claims));
  row.head.version += kCatalogSkip;
  claims.sequence += kCatalogSkip;
  if (!row.head.table_locks) row.head.next_oid += kCatalogSkip;
  CO_RETURN_IF_ERROR(txn->put(keys[0], encode(row.head), range::kAllColumns, rows.ts(0)));
  CO_RETURN_IF_ERROR(txn->put(keys[1], encode(claims), range::kAllColumns, rows.ts(1)));
  co_return co_await txn->commit();
}

}  // namespace quorate::node
