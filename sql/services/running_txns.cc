#include "sql/services/running_txns.h"

#include <algorithm>

#include "base/mark.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr int kListingAttemptsMax = 50;
// Nobody asks whether a younger transaction has ended, so most snapshots cost one read.
constexpr int64_t kSuspectAfterMicros = 1'000'000;

// Gives the timestamp of the new entry.
Task<Result<Timestamp>> write_running_entry(txn::Client* client, Bytes key,
                                            runtime::CancelToken cancel) {
  auto txn = client->begin({.isolation = txn::Isolation::kReadCommitted});
  txn->begin_statement();
  txn->set_cancel(cancel);
  CO_RETURN_IF_ERROR(txn->put(key, "r", range::kAllColumns, std::nullopt));
  CO_RETURN_IF_ERROR(co_await txn->commit());
  co_return txn->commit_timestamp();
}

// In the order of their numbers.
Task<Result<std::vector<RunningEntry>>> read_running_entries(txn::Client* client, Timestamp moment,
                                                             runtime::CancelToken cancel) {
  auto txn = client->begin({.read_only = true, .as_of = moment});
  txn->begin_statement();
  txn->set_cancel(cancel);
  std::vector<RunningEntry> entries;
  for (KeySpan rest = catalog_store::running_span(); !rest.empty();) {
    txn::ScanOptions options;
    options.span = rest;
    CO_ASSIGN_OR_RETURN(const range::RowSet rows, co_await txn->scan(options, &rest));
    for (size_t i = 0; i < rows.size(); ++i)
      entries.push_back({Bytes(rows.key(i)), rows.ts(i).packed});
  }
  co_await txn->rollback();
  std::ranges::sort(entries, {}, &RunningEntry::xid);
  co_return entries;
}

bool is_suspect_entry(txn::Client& client, const RunningEntry& entry) {
  return entry.xid < client.now().add_micros(-kSuspectAfterMicros).packed;
}

// False: the transaction is still running.
Task<Result<bool>> unlist_if_ended(txn::Client* client, RunningEntry entry,
                                   runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const std::string status, co_await txn_status(client, entry.xid, cancel));
  if (status == "in progress") co_return false;
  // Even a committed number can have an entry: that of another session, which was listed at the
  // same timestamp, lost the claim and was then cancelled.
  MARK("sql: an abandoned transaction is taken off the list");
  CO_RETURN_IF_ERROR(co_await unlist_ended(client, std::move(entry), cancel));
  co_return true;
}

}  // namespace

Task<Result<RunningEntry>> list_as_running(txn::Client* client, txn::Transaction* txn, int32_t pid,
                                           runtime::CancelToken cancel) {
  RunningEntry entry{catalog_store::running_key(static_cast<uint32_t>(pid))};
  for (int attempt = 0; attempt < kListingAttemptsMax; ++attempt) {
    const Result<Timestamp> listed = co_await write_running_entry(client, entry.key, cancel);
    const StatusCode code = listed.status().code();
    if (code == StatusCode::kAborted) continue;
    // The client's own transaction has not begun to commit, so its outcome is not in doubt.
    if (code == StatusCode::kAmbiguous) break;
    if (!listed.ok()) co_return listed.status();
    entry.xid = listed->packed;
    CO_ASSIGN_OR_RETURN(const bool claimed, co_await claim_txn_number(txn, entry.xid));
    if (claimed) co_return entry;
  }
  co_return aborted("could not assign a transaction ID");
}

Status unlist_at_commit(txn::Transaction* txn, const RunningEntry& entry) {
  return txn->remove(entry.key, Timestamp{entry.xid});
}

Task<Status> unlist_ended(txn::Client* client, RunningEntry entry, runtime::CancelToken cancel) {
  auto txn = client->begin({.isolation = txn::Isolation::kReadCommitted});
  txn->begin_statement();
  CO_RETURN_IF_ERROR(unlist_at_commit(txn.get(), entry));
  const Status removed = co_await client->commit_until_cancelled(std::move(txn), cancel);
  co_return removed.code() == StatusCode::kAborted ? Status() : removed;
}

Task<Result<SnapshotValue>> snapshot_at(txn::Client* client, Timestamp moment,
                                        runtime::CancelToken cancel) {
  if (client->planted.has<"snapshot_of_later_moment">()) moment = client->now();
  CO_ASSIGN_OR_RETURN(const std::vector<RunningEntry> entries,
                      co_await read_running_entries(client, moment, cancel));
  SnapshotValue snapshot;
  snapshot.xmax = moment.packed + 1;
  snapshot.xmin = entries.empty() ? snapshot.xmax : entries.front().xid;
  for (const RunningEntry& entry : entries) snapshot.running.push_back(entry.xid);
  // Two sessions that were listed at one timestamp: only one has claimed it.
  snapshot.running.erase(std::ranges::unique(snapshot.running).begin(), snapshot.running.end());
  for (const RunningEntry& entry : entries) {
    if (!is_suspect_entry(*client, entry)) break;
    const Result<bool> ended = co_await unlist_if_ended(client, entry, cancel);
    if (!ended.ok() || !*ended) break;
  }
  co_return snapshot;
}

Task<Status> unlist_abandoned(txn::Client* client) {
  const runtime::CancelToken never;
  CO_ASSIGN_OR_RETURN(const std::vector<RunningEntry> entries,
                      co_await read_running_entries(client, client->now(), never));
  for (const RunningEntry& entry : entries) {
    if (!is_suspect_entry(*client, entry)) break;
    const Result<bool> ended = co_await unlist_if_ended(client, entry, never);
    if (!ended.ok()) co_return ended.status();
  }
  co_return Status();
}

}  // namespace quorate::sql
