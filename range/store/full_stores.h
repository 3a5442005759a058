// What ranges do while the devices of some of their stores are full (safety: space). As long as a
// quorum has room, writes go on without the others, as they would without a dead node:
//
//   - growth is refused only where no quorum of living stores has room (room());
//   - a leaseholder sends nothing more to a full follower, which goes on to promise (step()). When
//     the store has room again, the log or a snapshot brings it up to date;
//   - a lease leaves a full store (range/upkeep/upkeep).
//
// A follower may be full of rows that the range has long deleted, so from time to time it is asked
// whether its replica would get smaller: then it is brought up to date, in the room that a full
// store keeps for that. Where the range has no quorum without it, it gets everything; what comes
// then are deletions.
#pragma once

#include <map>
#include <set>

#include "range/cluster/cluster.h"
#include "range/store/replica.h"
#include "range/store/store.h"

namespace quorate::range {

class FullStores {
 public:
  // Takes its method of the store's Rpc; all outlive it.
  FullStores(runtime::Env& env, Cluster& cluster, Store& store);
  ~FullStores() { scope_.cancel_all(); }

  // Tells the cluster of this store's room and decides for each led range who gets no entries.
  // Cheap where no store is full. A few times a second.
  void step();

 private:
  std::set<ReplicaId> held_back(const Replica& replica);
  runtime::Task<void> ask(NodeId node, std::set<RangeId> ranges);
  runtime::Task<Result<Bytes>> on_shrinks(Bytes request);

  runtime::Env& env_;
  Cluster& cluster_;
  Store& store_;
  Counter &space_, &held_back_;
  bool holding_ = false;
  runtime::Instant next_ask_;
  // Of full nodes: which ranges they lag behind in, and which of these would shrink there.
  std::map<NodeId, std::set<RangeId>> behind_, shrinking_;
  runtime::TaskScope scope_;
};

// What a node that is heard of says of its store.
storage::Space space_at(const Cluster& cluster, NodeId node);
std::string_view space_name(storage::Space space);  // "ok", "low" or "full"
// The most room that a quorum of the range's living stores has; this store's own where there is no
// such quorum.
storage::Space room_of(const Replica& replica, const Cluster& cluster, storage::Space own);
// Whether this store is short of space, and one of its ranges can't go on without it.
bool refuses_growth(Store& store, const Cluster& cluster);

}  // namespace quorate::range
