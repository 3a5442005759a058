// Judges both halves of the rule old-copy (docs/dev/safety.md):
//
//  - a node that runs from an old copy of its disks leads no range, and exchanges no support, vote or
//    entry with a store that has seen it further;
//  - no other node is refused as an old copy, however it has crashed.
#pragma once

#include <map>
#include <string>
#include <tuple>

#include "sim/sim_cluster.h"

namespace quorate::sim {

class OldCopies {
 public:
  explicit OldCopies(SimCluster& cluster) : cluster_(cluster) {}
  // Empty, or what is wrong.
  std::string look();

 private:
  std::string judge(size_t host, range::Store& store);

  SimCluster& cluster_;
  // By host, its incarnation and range: the term and the last index that the replica began with.
  std::map<std::tuple<size_t, uint64_t, RangeId>, std::pair<Term, LogIndex>> began_with_;
};

}  // namespace quorate::sim
