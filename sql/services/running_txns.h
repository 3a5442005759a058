// The list of running transactions that have a number, for pg_current_snapshot()
// (docs/decisions/0102-snapshots.md).
//
// A transaction that asks for its number first commits an entry under its session's pid. The
// timestamp of that commit is the number. The transaction's own commit removes the entry, and fails
// if the entry has changed. So a read of the list at any timestamp shows exactly the numbers up to
// that timestamp which can still commit above it (safety: listed-before-numbered).
#pragma once

#include "sql/services/txn_status.h"
#include "values/types/system/snapshots.h"

namespace quorate::sql {

struct RunningEntry {
  Bytes key;
  uint64_t xid = 0;
};

// Lists `txn` under a new number, and locks that number's row as take_txn_number() does. It
// replaces the session's earlier entry, whose transaction can then no longer commit.
runtime::Task<Result<RunningEntry>> list_as_running(txn::Client* client, txn::Transaction* txn,
                                                    int32_t pid, runtime::CancelToken cancel);
// Before the commit of the listed transaction.
Status unlist_at_commit(txn::Transaction* txn, const RunningEntry& entry);
// For a transaction that has rolled back. Does nothing if the entry is gone or was replaced.
runtime::Task<Status> unlist_ended(txn::Client* client, RunningEntry entry,
                                   runtime::CancelToken cancel);
// The snapshot of a reader at `moment`. If its oldest transaction has ended without removing its
// entry, as when its node died, the entry is removed for later snapshots.
runtime::Task<Result<SnapshotValue>> snapshot_at(txn::Client* client, Timestamp moment,
                                                 runtime::CancelToken cancel);
// Removes all such entries, for clusters in which nobody asks for snapshots.
runtime::Task<Status> unlist_abandoned(txn::Client* client);

}  // namespace quorate::sql
