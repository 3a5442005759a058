// Turns sampled commits into what plan() needs to know of locality: where ranges split between
// tenants, which leases form a group, and which have a home.
#pragma once

#include "range/allocator/commit_table.h"
#include "range/allocator/crossings.h"
#include "range/allocator/tenants.h"

namespace quorate::range {

class Affinity {
 public:
  struct RangeFacts {
    const KeySpan* span;
    double lease_cost;  // in cores, by the fixed cost of a request
  };

  explicit Affinity(const PlacementOptions& options) : options_(options) {}

  void add(CommitSample sample, NodeId gateway);
  void age(runtime::Duration elapsed);
  bool is_tied(RangeId range) const { return static_cast<bool>(ties_.group_of(range)); }
  // `facts` has one entry for each of the state's ranges. The state must have its nodes. Pauses
  // balance while the samples are too new to tell what belongs together.
  void fill(placement::ClusterState& state, std::span<const RangeFacts> facts);
  std::vector<Bytes> laned_indexes() const { return tenants_.laned_indexes(); }

 private:
  void update_tenants(const placement::ClusterState& state, std::span<const RangeFacts> facts,
                      std::span<const NodeId> nodes);

  const PlacementOptions& options_;
  CommitTable ties_{options_};
  CommitWindow window_{options_};
  Tenants tenants_{options_};
  Crossings crossings_{options_};
  runtime::Duration since_update_{};  // of the tenants
};

}  // namespace quorate::range
