// A node's lease on its table locks (safety: lease-fence). Belongs to the store reactor.
//
// The node reads and commits only below the lease's expiry. Who can't get an answer from the node
// waits for the expiry, and then removes the lease's row. A lease that has expired and still has its
// row goes on, so an outage alone fails no transaction.
#pragma once

#include "runtime/sync.h"
#include "sql/catalog/locks/claims.h"

namespace quorate::sql::locks {

class LockLease {
 public:
  LockLease(txn::Client& client, NodeId node, runtime::Duration length)
      : client_(client), node_(node), length_(length) {}

  // Null: it has none. Another one replaces it when it was ended.
  const std::shared_ptr<LeaseTerm>& term() const { return term_; }
  // Takes a lease or renews it. `said`, which may be of an earlier lease, goes into its row.
  runtime::Task<Status> renew(LeaseRow said);
  // When no session is left. The row stays while a commit of unknown outcome may take effect.
  runtime::Task<Status> end();

 private:
  runtime::Task<Status> write_row(LeaseRow said);
  void note_doubt();

  txn::Client& client_;
  const NodeId node_;
  const runtime::Duration length_;
  LeaseId id_;  // its row may exist before term_ does
  std::shared_ptr<LeaseTerm> term_;
  Timestamp in_doubt_until_;
  bool ended_ = false;
  runtime::Semaphore turn_{*client_.env().executor, 1};
};

}  // namespace quorate::sql::locks
