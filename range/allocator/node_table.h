// The nodes as the allocator sees them: from gossip, and with the load that no move takes away.
#pragma once

#include <map>

#include "range/allocator/intent.h"
#include "range/allocator/range_table.h"
#include "range/cluster/cluster.h"

namespace quorate::range {

class NodeTable {
 public:
  NodeTable(const Cluster& cluster, runtime::Duration replace_after)
      : cluster_(cluster), replace_after_(replace_after) {}

  placement::NodeStatus status(NodeId id) const;
  // Live, and takes replicas and leases.
  bool is_open(NodeId id) const;
  // Whether a node has come, gone, or changed in one of these since the last call.
  bool has_changed();
  // Divides the nodes' measured time between the ranges and the nodes themselves.
  void average_loads(RangeTable& ranges, runtime::Duration elapsed);
  // Adds the nodes to a state that has its ranges.
  void fill(placement::ClusterState& state, const PlacementIntent& intent) const;

 private:
  const Cluster& cluster_;
  const runtime::Duration replace_after_;
  std::map<NodeId, LoadAverage> own_loads_;
  std::vector<std::tuple<NodeId, placement::NodeStatus, bool, bool>> last_seen_;
};

}  // namespace quorate::range
