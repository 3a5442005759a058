#include "sql/services/txn_status.h"

#include "runtime/sync.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr int kStatusAttemptsMax = 50;
constexpr uint64_t kRemovedAtOnce = 500;

Bytes value_of(TxnOutcome outcome) { return Bytes(1, static_cast<char>(outcome)); }

uint64_t oldest_kept(txn::Client& client) {
  const auto kept = std::chrono::duration_cast<std::chrono::microseconds>(kStatusKept).count();
  return client.now().add_micros(-kept).packed;
}

Task<Result<range::RowSet>> locked_row(txn::Transaction* txn, uint64_t xid) {
  std::vector<Bytes> keys;
  keys.push_back(catalog_store::status_key(xid));
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  options.wait = txn::WaitPolicy::kNoWait;
  co_return co_await txn->get(std::move(keys), options);
}

Task<Result<std::string>> status_once(txn::Client* client, uint64_t xid,
                                      runtime::CancelToken cancel) {
  auto txn = client->begin({});
  txn->begin_statement();
  txn->set_cancel(cancel);
  Result<range::RowSet> row = co_await locked_row(txn.get(), xid);
  if (!row.ok()) {
    co_await txn->rollback();
    if (row.status().sqlstate() == sqlstate::kLockNotAvailable)
      co_return std::string("in progress");
    co_return row.status();
  }
  if (row->present(0)) {
    const bool committed = row->value(0) == value_of(TxnOutcome::kCommitted);
    co_await txn->rollback();
    co_return std::string(committed ? "committed" : "aborted");
  }
  CO_RETURN_IF_ERROR(txn->put(catalog_store::status_key(xid), value_of(TxnOutcome::kAborted),
                              range::kAllColumns, row->ts(0)));
  CO_RETURN_IF_ERROR(co_await client->commit_until_cancelled(std::move(txn), cancel));
  co_return std::string("aborted");
}

}  // namespace

Task<Result<bool>> claim_txn_number(txn::Transaction* txn, uint64_t xid) {
  // Snapshots and change streams show its lower half, of which PostgreSQL reserves 0 to 2.
  if (static_cast<uint32_t>(xid) < 3) co_return false;
  Result<range::RowSet> row = co_await locked_row(txn, xid);
  // Another node has drawn the same number.
  if (row.status().sqlstate() == sqlstate::kLockNotAvailable) co_return false;
  if (!row.ok()) co_return row.status();
  co_return !row->present(0);
}

Task<Result<uint64_t>> take_txn_number(txn::Client* client, txn::Transaction* txn) {
  for (;;) {
    const uint64_t xid = client->now().packed;
    CO_ASSIGN_OR_RETURN(const bool claimed, co_await claim_txn_number(txn, xid));
    if (claimed) co_return xid;
  }
}

Status record_commit(txn::Transaction* txn, uint64_t xid) {
  return txn->put(catalog_store::status_key(xid), value_of(TxnOutcome::kCommitted),
                  range::kAllColumns, Timestamp());
}

Task<Result<std::string>> txn_status(txn::Client* client, uint64_t xid,
                                     runtime::CancelToken cancel) {
  if (xid > client->now().packed)
    co_return invalid_argument("transaction ID " + std::to_string(xid) + " is in the future");
  if (xid < oldest_kept(*client)) co_return std::string();
  for (int attempt = 1;; ++attempt) {
    Result<std::string> status = co_await status_once(client, xid, cancel);
    const bool again = !status.ok() && (status.status().code() == StatusCode::kAborted ||
                                        status.status().code() == StatusCode::kAmbiguous);
    if (!again || attempt == kStatusAttemptsMax) co_return status;
    CO_RETURN_IF_ERROR(
        co_await runtime::sleep_for(*client->env().executor, std::chrono::milliseconds(10)));
  }
}

Task<Result<bool>> remove_old_statuses(txn::Client* client) {
  auto txn = client->begin({});
  txn->begin_statement();
  txn::ScanOptions options;
  options.span = catalog_store::statuses_below(oldest_kept(*client));
  options.rows_max = kRemovedAtOnce;
  options.keys_only = true;
  KeySpan rest;
  auto rows = co_await txn->scan(options, &rest);
  if (!rows.ok()) co_return rows.status();
  for (size_t i = 0; i < rows->size(); ++i)
    CO_RETURN_IF_ERROR(txn->remove(rows->key(i), rows->ts(i)));
  if (rows->size() > 0) CO_RETURN_IF_ERROR(co_await txn->commit());
  co_return !rest.empty();
}

}  // namespace quorate::sql
