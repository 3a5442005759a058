#include "range/placement/groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>

#include "range/placement/cost.h"
#include "range/placement/fit.h"

namespace quorate::range::placement {
namespace {

// The load of its leases, as a share of the smallest node. A group comes together up to the first,
// and falls apart above the second, unless it is indivisible.
constexpr double kGroupLoadMost = 0.5, kGroupLoadKept = 0.6;

bool has_main_gateway(const Range* range) { return range->state->gateway_share > kGatewayMajority; }

// From one half on, since that share keeps a lease that its clients have drawn.
bool has_other_clients(const Range& range, const Range& head) {
  return has_main_gateway(&head) && range.gateway != head.gateway &&
         range.state->gateway_share > 0.5;
}

}  // namespace

Move bring_lease(Range& range, Node& node) {
  if (node.witness || lease_rank(range, node) > lease_rank(range, *range.lease)) return {};
  if (const Voter* voter = range.find(&node))
    return range.can_lead(*voter) ? Move{.range = &range, .lease = &node} : Move();
  if (node.status != NodeStatus::kLive || !range.has_steady_nodes()) return {};
  Move move;
  for (const Voter& v : range.voters) {
    if ((move.range == nullptr || v.node == range.lease) && may_balance(range, *v.node, node))
      move = replace(range, v.node, &node, true);
  }
  return move;
}

Groups::Groups(Layout& layout, bool leases_only) : layout_(layout), leases_only_(leases_only) {
  std::map<RangeId, std::vector<Range*>> members;
  for (Range& range : layout.ranges()) {
    if (!range.is_led() || !range.knows_policy) continue;
    if (range.home != nullptr && (range.lease == range.home || follow(range, *range.home, nullptr)))
      by_range_[&range] = &at_home_;
    else if (range.state->group)
      members[range.state->group].push_back(&range);
  }
  double cores = std::numeric_limits<double>::max();
  for (const Node* n : layout.cluster().nodes)
    if (!n->witness) cores = std::min(cores, n->cores);
  for (const auto& [id, ranges] : members) form(ranges, cores);
}

// The head must not depend on where the leases are, or a move would change it and be taken back.
void Groups::form(std::span<Range* const> ranges, double cores) {
  Group group{*std::ranges::max_element(ranges, {}, has_main_gateway)};
  Load load = group.head->state->lease_load;
  for (Range* range : ranges) {
    if (range == group.head || has_other_clients(*range, *group.head)) continue;
    group.followers.push_back(range);
    load.recent += range->state->lease_load.recent;
    load.steady += range->state->lease_load.steady;
  }
  if (!group.head->state->indivisible) {
    if (std::min(load.recent, load.steady) > kGroupLoadKept * cores) return;
    group.heavy = std::max(load.recent, load.steady) > kGroupLoadMost * cores;
  }
  // Its clients draw the ranges one by one.
  if (group.heavy && has_main_gateway(group.head)) return;
  std::erase_if(group.followers, [&](Range* range) {
    Node& node = *group.head->lease;
    return range->lease != &node && (group.heavy || !follow(*range, node, group.head));
  });
  if (group.followers.empty()) return;
  const Group& kept = groups_.emplace_back(std::move(group));
  by_range_[kept.head] = &kept;
  for (const Range* range : kept.followers) by_range_[range] = &kept;
}

// To its head, or else home. False if it cannot. It needs no rest of its own, since the head has one,
// and a home changes slowly.
bool Groups::follow(Range& range, Node& node, const Range* head) {
  const Move move = bring_lease(range, node);
  if (move.range == nullptr || range.state->held) return false;
  const bool waits = range.changing || (head != nullptr && head->changing) ||
                     (move.to != nullptr && (leases_only_ || move.to->receiving >= kSnapshotsMax ||
                                             range.lease->sending >= kSnapshotsMax));
  if (waits)
    layout_.apply(move);
  else if (head != nullptr)
    layout_.start(move, fmt::format("it commits together with r{}", head->state->id.value));
  else
    layout_.start(move, fmt::format("its rows are written through n{}", node.id.value));
  return true;
}

const Group* Groups::of(const Range& range) const {
  const auto found = by_range_.find(&range);
  return found != by_range_.end() ? found->second : nullptr;
}

}  // namespace quorate::range::placement
