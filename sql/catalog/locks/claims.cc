#include "sql/catalog/locks/claims.h"

#include "base/archive.h"
#include "base/mark.h"
#include "base/ordered_encoding.h"
#include "range/keys.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/reserved_tables.h"

namespace quorate::sql::locks {

using runtime::Task;

namespace {

constexpr IndexId kClaimsIndex{4}, kLeasesIndex{5};

Bytes leases_prefix() {
  return range::keys::index_prefix(reserved_table::kTableLocks, kLeasesIndex);
}

}  // namespace

bool Claim::waits_for(const Claim& other) const {
  return other.closes && other.number < number && other.owner != owner &&
         std::ranges::count(passes, other.number) == 0 && conflict(tables, other.tables) != 0;
}

Bytes claims_key() { return range::keys::index_prefix(reserved_table::kTableLocks, kClaimsIndex); }

Bytes lease_key(const LeaseId& lease) {
  Bytes key = leases_prefix();
  put_ordered_u64(lease.node, key);
  put_ordered_u64(lease.began, key);
  return key;
}

Task<Result<Claims>> update_claims(txn::Transaction* txn, std::function<Status(Claims&)> change) {
  const Bytes key = claims_key();
  CO_ASSIGN_OR_RETURN(const range::RowSet row,
                      co_await catalog_store::get_row(txn, key, txn::LockMode::kExclusive));
  Claims claims;
  if (row.present(0)) CO_RETURN_IF_ERROR(decode(row.value(0), claims));
  ++claims.sequence;
  CO_RETURN_IF_ERROR(change(claims));
  CO_RETURN_IF_ERROR(txn->put(key, encode(claims), range::kAllColumns, row.ts(0)));
  co_return std::move(claims);
}

Task<Result<std::vector<LeaseRow>>> read_leases(txn::Client* client, runtime::CancelToken cancel) {
  txn::TxnOptions read_only;
  read_only.read_only = true;
  auto txn = client->begin(read_only);
  txn->begin_statement();
  txn->set_cancel(std::move(cancel));
  txn::ScanOptions options;
  options.span = KeySpan::prefix(leases_prefix());
  std::vector<LeaseRow> out;
  while (!options.span.empty()) {
    KeySpan rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &rest));
    for (size_t i = 0; i < rows.size(); ++i)
      CO_RETURN_IF_ERROR(decode(rows.value(i), out.emplace_back()));
    options.span = rest;
  }
  co_await txn->rollback();
  co_return std::move(out);
}

Task<Result<bool>> end_lease(txn::Client* client, LeaseId lease, Timestamp expired_by,
                             runtime::CancelToken cancel) {
  txn::CommitDeadline deadline;
  deadline.after = client->now();
  auto txn = client->begin({});
  txn->begin_statement();
  txn->set_cancel(cancel);
  const Bytes key = lease_key(lease);
  CO_ASSIGN_OR_RETURN(const range::RowSet row,
                      co_await catalog_store::get_row(txn.get(), key, txn::LockMode::kNone));
  if (!row.present(0)) co_return true;
  LeaseRow stored;
  CO_RETURN_IF_ERROR(decode(row.value(0), stored));
  if (stored.expiry > expired_by) co_return false;
  MARK("sql: a node's lease on table locks is ended");
  CO_RETURN_IF_ERROR(txn->remove(key, row.ts(0)));
  std::function<Status(Claims&)> drop = [lease](Claims& claims) {
    std::erase_if(claims.list, [&](const Claim& c) { return c.owner.lease == lease; });
    return Status();
  };
  const Result<Claims> left = co_await update_claims(txn.get(), std::move(drop));
  if (!left.ok()) co_return left.status();
  txn->set_deadline(std::move(deadline));
  CO_RETURN_IF_ERROR(co_await client->commit_until_cancelled(std::move(txn), cancel));
  co_return true;
}

}  // namespace quorate::sql::locks
