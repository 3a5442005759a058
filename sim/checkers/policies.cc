#include "sim/checkers/policies.h"

#include <fmt/format.h>

namespace quorate::sim {
namespace {

using Zones = std::map<NodeId, std::string>;

std::string_view breach_in(const range::RangeDescriptor& d, NodeId leaseholder,
                           const range::Policy& policy, Zones zones,
                           const range::Cluster& cluster) {
  for (const std::string& zone : policy.read_replicas) {
    size_t nodes = 0, replicas = 0;
    for (const auto& [node, its] : zones) {
      if (its != zone || cluster.is_witness(node)) continue;
      ++nodes;
      replicas += d.find(StoreId(node.value)) != nullptr;
    }
    if (nodes > 0 && replicas == 0) return "lacks a read replica";
  }
  if (policy.read_replicas.empty() && d.voters() < d.replicas.size()) return "has a read replica";
  std::erase_if(zones, [&](const auto& z) {
    const bool spare = cluster.is_witness(z.first) && d.find(StoreId(z.first.value)) == nullptr;
    if (spare && (d.witnesses() + 1) * 2 >= d.voters()) return true;
    return !policy.nodes.empty() && std::ranges::count(policy.nodes, z.second) == 0;
  });
  std::map<std::string, size_t> nodes_in, voters_in;
  std::set<std::string> with_rows;
  size_t allowed_voters = 0, safe_places = 0, most_together = 0;
  for (const auto& [node, zone] : zones) {
    safe_places += ++nodes_in[zone] * 2 < d.voters();
    if (!cluster.is_witness(node)) with_rows.insert(zone);
    const range::ReplicaDescriptor* replica = d.find(StoreId(node.value));
    if (replica == nullptr || !replica->votes()) continue;
    ++allowed_voters;
    most_together = std::max(most_together, ++voters_in[zone]);
  }
  if (allowed_voters < std::min(zones.size(), d.voters())) return "is on a forbidden node";
  if (policy.survive == range::Survival::kZone && safe_places >= d.voters() &&
      most_together * 2 > d.voters())
    return "would not survive a zone";
  for (const std::string& zone : policy.leases)
    if (with_rows.contains(zone))
      return zones[leaseholder] == zone ? "" : "has its lease elsewhere";
  return {};
}

}  // namespace

std::string unmet_policy(SimCluster& cluster) {
  if (cluster.policies() == nullptr) return "the policies are not known";
  Zones zones;
  for (size_t i = 0; i < cluster.size(); ++i)
    if (node::KvNode* node = cluster.node(i))
      zones[node->id()] = node->options().upkeep.placement.locality;
  for (size_t i = 0; i < cluster.size(); ++i) {
    if (cluster.node(i) == nullptr) continue;
    for (const auto& [id, replica] : cluster.node(i)->store().replicas()) {
      if (replica->leaseholder() == nullptr) continue;
      const range::RangeDescriptor& d = replica->descriptor();
      if (!cluster.policies()->border_in(d.span).empty())
        return fmt::format("r{} has several policies", id.value);
      const range::Policy* policy = cluster.policies()->at(d.span.start);
      // Balance may have begun another move.
      if (policy == nullptr || d.has_learner() || replica->conf().joint()) continue;
      if (d.voters() != cluster.voters_asked(d.span))
        return fmt::format("r{} has {} replicas, and its policy {}", id.value, d.voters(),
                           policy->replicas);
      const std::string_view breach =
          breach_in(d, cluster.node(i)->id(), *policy, zones, cluster.node(i)->cluster());
      if (!breach.empty()) return fmt::format("r{} {}, against its policy", id.value, breach);
    }
  }
  return {};
}

}  // namespace quorate::sim
