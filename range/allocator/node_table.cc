#include "range/allocator/node_table.h"

#include <algorithm>

#include "range/locality.h"

namespace quorate::range {
namespace {

using placement::NodeStatus;

double in_cores(uint64_t micros_a_second) { return static_cast<double>(micros_a_second) / 1e6; }

}  // namespace

NodeStatus NodeTable::status(NodeId id) const {
  if (cluster_.displaced(id) || cluster_.silence(id) >= replace_after_) return NodeStatus::kDead;
  if (!cluster_.is_up(id)) return NodeStatus::kDown;
  return cluster_.newest(id)->restarted ? NodeStatus::kReturned : NodeStatus::kLive;
}

// One without a capacity has not told its locality yet.
bool NodeTable::is_open(NodeId id) const {
  const NodeInfo* node = cluster_.newest(id);
  return status(id) <= NodeStatus::kReturned && node->capacity > 0 && node->takes_leases() &&
         static_cast<storage::Space>(node->space) == storage::Space::kPlenty;
}

bool NodeTable::has_changed() {
  decltype(last_seen_) seen;
  for (const auto& [id, node] : cluster_.nodes())
    seen.emplace_back(id, status(id), is_open(id), node.leaving);
  return std::exchange(last_seen_, seen) != seen;
}

// One scale for all nodes, so that a range has the same load wherever it goes.
void NodeTable::average_loads(RangeTable& ranges, runtime::Duration elapsed) {
  std::map<NodeId, double> counted = ranges.counted_loads();
  std::map<NodeId, double> measured;
  double most = 0, scale = 1;
  for (const auto& entry : cluster_.nodes()) {
    const NodeInfo& node = *cluster_.newest(entry.first);
    if (!node.busy || !cluster_.alive(node.id)) continue;
    const double busy = measured[node.id] = in_cores(*node.busy);
    if (counted[node.id] <= most) continue;
    most = counted[node.id];
    scale = std::min(1.0, busy / most);
  }
  ranges.average_loads(scale, elapsed);
  for (const auto& [id, busy] : measured)
    own_loads_[id].add(std::max(0.0, busy - scale * counted[id]), elapsed);
}

void NodeTable::fill(placement::ClusterState& state, const PlacementIntent& intent) const {
  std::map<NodeId, uint64_t> held;  // bytes
  for (const auto& [id, node] : cluster_.nodes())
    if (node.incarnation != 0) held[id] = 0;
  for (const placement::RangeState& range : state.ranges)
    for (const placement::ReplicaState& replica : range.replicas) held[replica.node] += range.bytes;
  for (const auto& [id, bytes] : held) {
    if (status(id) == NodeStatus::kDead) continue;
    placement::NodeState& node = state.nodes.emplace_back();
    node.id = id;
    node.status = status(id);
    node.leaving = intent.leaves(id);
    const NodeInfo* info = cluster_.newest(id);
    if (info == nullptr) continue;
    node.leaving |= info->leaving;
    node.closed = !is_open(id);
    node.witness = info->witness;
    if (info->capacity == 0) continue;
    node.locality = tiers_of(info->locality);
    node.cores = in_cores(info->capacity);
    node.disk_bytes = (node.witness ? 0 : bytes) + info->free_bytes;
    if (const auto load = own_loads_.find(id); load != own_loads_.end())
      node.own_load = load->second.load();
  }
}

}  // namespace quorate::range
