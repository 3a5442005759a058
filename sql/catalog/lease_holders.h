// The nodes with leases on the catalog, as a schema change sees them.
//
// Their lease rows (locks/claims.h) are the truth. A notice makes a node do at once what its next poll
// would do: install the newest version. So a notice that is lost, late or repeated only costs time.
#pragma once

#include <functional>
#include <map>

#include "runtime/sync.h"
#include "txn/transaction.h"

namespace quorate::sql {

// Belongs to the store reactor.
class LeaseHolders {
 public:
  // Runs CatalogManager::follow() on another node.
  using Send = std::function<runtime::Task<Status>(NodeId, uint64_t version)>;
  Send send;  // empty: no notices

  LeaseHolders(txn::Client& client, NodeId self);

  // In the background. A node that has yet to answer a notice gets no other.
  void notify(std::span<const NodeId> nodes, uint64_t version);
  // All that had a lease when the rows were last read.
  void notify_all(uint64_t version) { notify(live_, version); }
  void set_live(std::vector<NodeId> nodes) { live_ = std::move(nodes); }
  // Until no notice to one of them is under way.
  runtime::Task<void> wait_for_answers(std::vector<NodeId> nodes, runtime::CancelToken token,
                                       runtime::Instant until);
  // Whether the node has said that its new statements use this version or a newer one.
  bool has_confirmed(NodeId node, uint64_t version) { return peers_[node].confirmed >= version; }

 private:
  struct Peer {
    uint64_t confirmed = 0;
    bool asked = false;
  };
  runtime::Task<void> ask(NodeId node, uint64_t version);

  const NodeId self_;
  std::map<NodeId, Peer> peers_;
  std::vector<NodeId> live_;
  runtime::WaitList answers_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::sql
