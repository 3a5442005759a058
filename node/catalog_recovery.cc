#include "node/catalog_recovery.h"

#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/next_oid.h"

namespace quorate::node {
namespace {

// Of the catalog's versions, its claims and its OIDs.
constexpr uint32_t kCatalogSkip = 100'000;

}  // namespace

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
