#include "range/placement/policy_chooser.h"

#include <algorithm>

namespace quorate::range::placement {
namespace {

// One tablespace may ask for five replicas and another for zones, on nodes that can't give both.
size_t most_that_survive(const Policy& policy, const std::vector<Tiers>& nodes,
                         const std::vector<Tiers>& witnesses) {
  if (policy.survive == Survival::kNode) return policy.replicas;
  for (Policy fewer = policy; fewer.replicas > 1; fewer.replicas -= 2)
    if (shortfall(fewer, nodes, witnesses).empty()) return fewer.replicas;
  return policy.replicas;
}

}  // namespace

PolicyChooser::PolicyChooser(const ClusterState& state, size_t usual_voters)
    : policies_(state.policies.get()), usual_voters_(usual_voters) {
  if (policies_ == nullptr || policies_->is_plain()) return;
  std::vector<Tiers> staying, witnesses;
  for (const NodeState& node : state.nodes)
    if (node.status != NodeStatus::kDead && !node.leaving)
      (node.witness ? witnesses : staying).push_back(node.locality);
  voters_possible_ =
      (std::max(voters_possible(staying.size(), witnesses.size()), usual_voters) - 1) | 1;
  if (const Policy* system = policies_->of_system())
    system_voters_ = most_that_survive(*system, staying, witnesses);
}

void PolicyChooser::choose(const KeySpan& span, RangeState& range) const {
  const size_t voters = std::ranges::count_if(range.replicas, &ReplicaState::votes);
  if (policies_ != nullptr) range.border = policies_->border_in(span);
  if (policies_ == nullptr || !range.border.empty()) {
    range.voters_wanted = voters_kept(policies_, span, voters, usual_voters_);
    return;
  }
  range.policy = policies_->at(span.start);
  range.voters_wanted = usual_voters_;
  if (range.policy == nullptr) return;
  const size_t asked = range.system ? system_voters_ : range.policy->replicas;
  range.voters_wanted = std::min(asked, std::max(voters_possible_, voters));
}

}  // namespace quorate::range::placement
