// Finds the ranges that serve the most requests on a store that has too many to list them all.
#pragma once

#include <map>
#include <vector>

#include "range/store/replica_round.h"

namespace quorate::node {

class BusiestRanges {
 public:
  // Looks at a bounded number of replicas, in turn.
  void step(const range::Store& store);
  // Between the last two whole rounds, the busiest first. Some may have left the store since.
  const std::vector<RangeId>& found() const { return found_; }

 private:
  range::ReplicaRound round_;
  std::map<RangeId, uint64_t> last_, current_;       // requests served, as each round saw them
  std::vector<std::pair<uint64_t, RangeId>> risen_;  // by how many, in the current round
  std::vector<RangeId> found_;
};

}  // namespace quorate::node
