// Repairs the ranges that this store leads while no allocator answers. It knows nothing of spread or
// load. It carries out no policy, and undoes none (safety: policy-kept).
//
//   too few usable voters ──► a learner on the node with the fewest ranges; it replaces one that is gone
//   more voters than wanted ──► one leaves, those that are gone first
#pragma once

#include "range/allocator/options.h"
#include "range/upkeep/member_changes.h"

namespace quorate::range {

class Replicator {
 public:
  struct Options {
    size_t replicas = 3;
    runtime::Duration replace_after;  // of silence
    const PlacementOptions& placement;
  };
  Replicator(Cluster& cluster, Store& store, Retirement& retirement, MemberChanges& changes,
             Options options);

  // False where step() would certainly do nothing.
  bool has_work(const Replica& replica) const;
  // One step for a range that this store leads.
  runtime::Task<Status> step(RangeId range);
  // Whether a policy says, or may say, where the lease belongs.
  bool has_placed_lease(const Replica& replica) const;

 private:
  struct Standing;  // of a range's replicas
  Standing look(const Replica& replica) const;
  NodeId choose_node(const Replica& leader, NodeId leaving) const;

  Cluster& cluster_;
  Store& store_;
  Retirement& retirement_;
  MemberChanges& changes_;
  const Options options_;
};

}  // namespace quorate::range
