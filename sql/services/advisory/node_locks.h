// The advisory locks of one node's sessions (safety: advisory-fence).
//
// Taking a lock and releasing it are transactions of their own on the lock's row (lock_store.h).
// All claims of the node stand under one lease, which it renews while it has any. When the lease
// expires the claims are void: other nodes drop them, and this one tells their sessions.
//
// A waiter is woken when this node grants its claim, and polls the row for what other nodes do.
// Each reactor has its own, with its own lease, and is to the others as another node is.
#pragma once

#include <functional>

#include "runtime/sync.h"
#include "sql/services/advisory/lock_queue.h"
#include "sql/system/activity.h"
#include "txn/transaction.h"

namespace quorate::sql::advisory {

struct Lease {
  LeaseId id;
  Timestamp expiry;  // the stored one is not earlier
  bool stored = false, ended = false;
};

// A claim as its node knows it.
struct Ticket {
  explicit Ticket(runtime::Executor& executor) : granted(executor), released(executor) {}
  LockName name;
  Claim claim;
  std::shared_ptr<const Lease> lease;
  OwnGate gate = OwnGate::kNone;  // while it is acquired
  bool written = false;           // it may be in the lock's row
  std::function<void()> on_lost;  // called when the lease expires; must not call NodeLocks
  runtime::Event granted, released;
};
using TicketPtr = std::shared_ptr<Ticket>;

struct WaitOptions {
  bool waits = true;
  OwnGate gate = OwnGate::kNone;  // its holder does not wait behind those who wait for it
  bool holds_others = false;      // advisory or row locks: only then can the wait close a cycle
  std::function<runtime::Task<Activity>()> gather_waits;  // of the cluster; may be empty
  int64_t timeout_ms = 0;                                 // 0: none
  runtime::CancelToken cancel;
};

class NodeLocks {
 public:
  static constexpr size_t kClaimsMax = 16'384;

  NodeLocks(txn::Client& client, NodeId node)
      : client_(client), node_(node), executor_(*client.env().executor), scope_(executor_) {}

  uint64_t new_session() { return ++last_number_; }
  // 53200 beyond kClaimsMax. Every ticket must be released, whether or not it was granted.
  Result<TicketPtr> new_ticket(LockName name, bool shared, uint64_t session, int32_t pid);
  // False where the lock is taken and `options` don't wait. 55P03, 40P01, 57P03, or the token's
  // reason.
  runtime::Task<Result<bool>> acquire(TicketPtr ticket, WaitOptions options);
  // Removes the claims in the background, at a timestamp above `not_before`.
  void release(std::vector<TicketPtr> tickets, Timestamp not_before);

  txn::Client& client() { return client_; }

 private:
  enum class Step : uint8_t { kTry, kEnqueue, kPoll, kOvertake, kRemove };
  // One transaction on the lock's row. True: the claim is granted.
  runtime::Task<Result<bool>> run_step(TicketPtr ticket, Step step, runtime::CancelToken cancel);
  // The same, repeated after conflicts and lost answers while the lease lasts.
  runtime::Task<Result<bool>> retry_step(TicketPtr ticket, Step step, runtime::CancelToken cancel);
  runtime::Task<Result<Cycle>> look_for_cycle(Claim claim, const WaitOptions* options);
  // Beside a wait, until it is destroyed: sets `*found` and wakes the waiter.
  runtime::Task<void> watch_for_cycles(TicketPtr ticket, const WaitOptions* options, Cycle* found);
  runtime::Task<void> remove_claims(std::vector<TicketPtr> tickets, Timestamp not_before);
  runtime::Task<void> renew(std::shared_ptr<Lease> lease);
  runtime::Task<void> watch(std::shared_ptr<Lease> lease);
  runtime::Task<void> sweep(std::shared_ptr<Lease> lease);

  txn::Client& client_;
  const NodeId node_;
  runtime::Executor& executor_;
  std::shared_ptr<Lease> lease_;           // the newest; all others have ended
  std::map<uint64_t, TicketPtr> tickets_;  // by claim number, until their claims are removed
  uint64_t last_number_ = 0;
  runtime::TaskScope scope_;  // last: its tasks use the rest
};

}  // namespace quorate::sql::advisory
