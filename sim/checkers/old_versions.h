// A read of a damaged store, at any timestamp above the threshold, fails or gives what a sound
// replica gives (safety: lmdb-damage). Clients see little of that: the store must hold the lease,
// and the read must be of the one moment whose version was damaged.
#pragma once

#include <map>
#include <string>

#include "sim/sim_cluster.h"

namespace quorate::sim {

class OldVersions {
 public:
  explicit OldVersions(SimCluster& cluster) : cluster_(cluster) {}
  // Empty, or what the store of `damaged` would answer wrongly.
  std::string look(size_t damaged);

 private:
  SimCluster& cluster_;
  std::map<RangeId, runtime::Instant> due_;
};

}  // namespace quorate::sim
