// Advisory locks as rows of reserved table 8, so they outlive a range's leaseholder. Frozen.
//
//   index 1   key: LockName   value: format byte, Queue. No row while the queue is empty
//   index 2   key: LeaseId    value: format byte, expiry
//
// A claim counts while its lease has not expired at the reader's timestamp. A lease is renewed only
// below its expiry, so one that was read as expired stays so (safety: advisory-fence).
#pragma once

#include "sql/services/advisory/lock_queue.h"
#include "txn/transaction.h"

namespace quorate::sql::advisory {

Bytes queue_key(const LockName& name);

// With the claims of expired leases.
Result<Queue> queue_in(const range::RowSet& rows, size_t row);

struct StoredQueue {
  Queue claims;  // without those of expired leases
  bool had_expired = false;
  Timestamp version;
};
runtime::Task<Result<StoredQueue>> read_queue(txn::Transaction* txn, LockName name,
                                              txn::LockMode lock);
Status write_queue(txn::Transaction* txn, const LockName& name, const StoredQueue& queue);

// Each of the following runs transactions of its own.

// All locks of the cluster. The queue of one whose claims have all expired is empty.
runtime::Task<Result<Queues>> read_queues(txn::Client* client, runtime::CancelToken cancel);
// Commits below `deadline` or not at all. Never shortens the lease.
runtime::Task<Status> extend_lease(txn::Client* client, LeaseId lease, Timestamp expiry,
                                   Timestamp deadline);
// Removes expired leases, and locks that have no other claims than theirs.
runtime::Task<Status> remove_expired(txn::Client* client);

}  // namespace quorate::sql::advisory
