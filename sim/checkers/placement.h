// What moves must not do, and where they must end.
//
//  - A range loses a voter only for another, because that one is damaged, or by its policy
//    (safety: order-checked, policy-kept).
//  - A node is removed only when no range counts on it (safety: emptied-first).
//  - In a healed cluster the moves end, with each range's voters in as many zones as there are.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "range/wire/placement_messages.h"
#include "sim/sim_cluster.h"

namespace quorate::sim {

class PlacementWatch {
 public:
  explicit PlacementWatch(SimCluster& cluster) : cluster_(cluster) {}
  // Empty, or what a change has done.
  std::string look();

 private:
  std::string look_at(const range::Replica& leader, const range::Cluster& seen_by);
  size_t voters_least(const range::RangeDescriptor& descriptor) const;
  bool runs(RangeId range, const range::ReplicaDescriptor& replica);

  SimCluster& cluster_;
  std::map<RangeId, range::RangeDescriptor> newest_;
  // An order may arrive long after its policy has changed. So each range goes by all policies since
  // its last change.
  std::vector<range::PolicyMapPtr> policies_;
  std::map<RangeId, size_t> first_policy_;
};

// Runs the world until the allocator has answered. An error where no node serves, or it does not.
Result<range::AllocatorAnswer> ask_allocator(SimCluster& cluster, range::AllocatorRequest request);
// Empty when the allocator has nothing left to do, else what it has.
std::string unbalanced(SimCluster& cluster);
// Empty when no node is about to leave or has not come back yet.
std::string still_leaving(SimCluster& cluster);
// Empty, or a range whose voters could be in more zones.
std::string crowded_range(SimCluster& cluster);

}  // namespace quorate::sim
