// A follower can't refuse what is committed, and a large write comes in pieces that are joined only
// when they are applied. So a node under a limit on memory (`ulimit -v`) keeps room for one such
// write and tells the cluster its size. Leaseholders refuse larger ones.
#pragma once

#include <optional>

#include "base/memory_claim.h"
#include "range/cluster/cluster.h"

namespace quorate::range {

class WriteRoom {
 public:
  // First called when the node has just started, and then a few times a second.
  void step(Cluster& cluster);
  // 53200 unless all nodes of the range take a write of this size.
  static Status check(const Cluster& cluster, const RangeDescriptor& range, size_t bytes);

 private:
  std::optional<size_t> bytes_max_;
  MemoryClaim claim_;
};

}  // namespace quorate::range
