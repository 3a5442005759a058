// A node's part in table locks: it keeps its lease, and answers those who claim tables.
//
// The rows are the truth. A question only makes a node do at once what its next poll would do: read
// the claims, and see which of them none of its transactions stands in the way of. So a question that
// is lost, late or repeated only costs time (safety: answer-stands).
//
// Runs on the store reactor. The calls marked so may come from any other.
#pragma once

#include "runtime/inbox.h"
#include "sql/catalog/locks/lock_lease.h"

namespace quorate::sql {

class CatalogManager;
struct CatalogOptions;

namespace locks {

class NodeLocks {
 public:
  NodeLocks(CatalogManager& catalog, const CatalogOptions& options);
  NodeLocks(const NodeLocks&) = delete;

  // Runs answer() on another node. Empty: they answer only through their lease rows.
  std::function<runtime::Task<Result<Answer>>(NodeId, uint64_t sequence)> send;
  // ReactorLocks::blocked_claims() of each session reactor. Empty: there is none.
  std::function<runtime::Task<std::vector<std::vector<uint64_t>>>()> ask_reactors;
  // Whether the claim is on a database in which a session of this node is. May be empty.
  std::function<bool(const Claim&)> meets_session;

  LockLease& lease() { return lease_; }
  // Once the node has its first lease.
  void start();
  // After the node has read the claims of that sequence or a later one.
  runtime::Task<Result<Answer>> answer(uint64_t sequence);

  // --- from any reactor ---
  runtime::Task<Result<Answer>> ask(runtime::Executor& from, NodeId node, uint64_t sequence);
  // Tells the other nodes of a release, and does not wait.
  void tell_all(runtime::Executor& from, uint64_t sequence);
  // Whether others may end the lease. A node with a slow clock uses it until then.
  bool has_expired(const LeaseRow& row, Timestamp now) const;

 private:
  runtime::Task<Result<Answer>> ask_here(NodeId node, uint64_t sequence);
  runtime::Task<void> tell(NodeId node);
  runtime::Task<void> keep_lease();
  runtime::Task<void> watch_claims();
  runtime::Task<Status> look_at_claims();

  CatalogManager& catalog_;
  const CatalogOptions& options_;
  runtime::Executor& executor_;
  LockLease lease_;
  Answer late_answer_;  // for its row
  struct Peer {
    uint64_t due = 0;  // the sequence that it is to be told
    bool telling = false;
  };
  std::map<NodeId, Peer> peers_;  // those that were asked
  bool started_ = false;
  runtime::Inbox inbox_{executor_};
  runtime::TaskScope scope_{executor_};  // last: its tasks use the rest
};

}  // namespace locks
}  // namespace quorate::sql
