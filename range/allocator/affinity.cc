#include "range/allocator/affinity.h"

namespace quorate::range {

void Affinity::add(CommitSample sample, NodeId gateway) {
  ties_.add(sample);
  for (const SampledCommit& commit : sample.commits) tenants_.add(commit);
  window_.add(std::move(sample), gateway);
}

void Affinity::age(runtime::Duration elapsed) {
  ties_.age(elapsed);
  window_.age(elapsed);
  since_update_ += elapsed;
}

// Not in the urgent rounds between the usual ones, which bring few samples.
void Affinity::update_tenants(const placement::ClusterState& state,
                              std::span<const RangeFacts> facts, std::span<const NodeId> nodes) {
  if (since_update_ < options_.round) return;
  std::vector<Tenants::RangeLoad> loads;
  loads.reserve(facts.size());
  for (size_t i = 0; i < facts.size(); ++i)
    loads.push_back({facts[i].span, state.ranges[i].lease_load.recent});
  tenants_.update(window_, loads, nodes, std::exchange(since_update_, {}));
}

void Affinity::fill(placement::ClusterState& state, std::span<const RangeFacts> facts) {
  std::vector<NodeId> nodes;
  for (const placement::NodeState& node : state.nodes) {
    if (!node.witness && !node.leaving) nodes.push_back(node.id);
  }
  update_tenants(state, facts, nodes);
  std::map<size_t, RangeId> slice_groups;
  std::vector<Crossings::Member> members;
  for (size_t i = 0; i < facts.size(); ++i) {
    placement::RangeState& range = state.ranges[i];
    const KeySpan& span = *facts[i].span;
    range.group = ties_.group_of(range.id);
    range.slice_border = tenants_.border_in(span);
    if (!range.must_absorb && tenants_.is_border(span.end)) range.may_absorb = RangeId();
    const Tenants::Section section =
        range.slice_border.empty() ? tenants_.section_at(span.start) : Tenants::Section();
    if (section.slice != 0 || section.keyless) {
      range.group = section.keyless
                        ? RangeId()
                        : slice_groups.try_emplace(section.slice, range.id).first->second;
      range.indivisible = true;
      range.home = section.home;
      // The slice as a whole goes to its clients, and is split for its load.
      range.gateway = NodeId();
      range.gateway_share = 0;
      range.may_split = false;
    }
    if (!section.home && !section.keyless) members.push_back({&range, facts[i].lease_cost});
  }
  const bool crosses = nodes.size() > 1 && crossings_.regroup(window_, members, nodes.size());
  state.balance_paused |= tenants_.is_learning() || (crosses && window_.is_young());
}

}  // namespace quorate::range
