#include "range/placement/plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "range/placement/fit.h"
#include "range/placement/steps.h"

namespace quorate::range::placement {

std::vector<Order> plan(const ClusterState& state) {
  Layout layout(state);
  const Cost cost(layout);
  finish_learners(layout, cost);
  layout.find_open_nodes();
  const bool repair_waits = repair_and_spread(layout, cost);
  place_read_replicas(layout, cost, repair_waits);
  if (!state.balance_paused && state.policies != nullptr) {
    merge_neighbors(layout, repair_waits);
    split_between_slices(layout);
    split_between_indexes(layout);
    balance(layout, cost, repair_waits, state.seed);
    split_hot_ranges(layout);
  }
  return layout.take_orders();
}

Result<Order> plan_move(const ClusterState& state, RangeId id, NodeId from_id, NodeId to_id) {
  Layout layout(state);
  for (const Layout::Learner& learner : layout.learners()) learner.range->changing = true;
  const auto range =
      std::ranges::find(layout.ranges(), id, [](const Range& r) { return r.state->id; });
  if (range == layout.ranges().end() || !range->can_change())
    return unavailable(fmt::format("range {} is changing or has no leaseholder", id.value));
  if (!range->knows_policy)
    return unavailable(fmt::format("the tablespace of range {} is not known yet", id.value));
  const auto node = [&](NodeId wanted) {
    const auto found = std::ranges::find(layout.nodes(), wanted, &Node::id);
    return found != layout.nodes().end() ? &*found : nullptr;
  };
  Node *const from = node(from_id), *const to = node(to_id);
  const auto refuse = [&](NodeId n, std::string_view why) {
    return failed_precondition(fmt::format("node {} {} of range {}", n.value, why, id.value));
  };
  if (range->find_non_voter(from) != nullptr) return refuse(from_id, "holds only a read replica");
  if (range->find(from) == nullptr) return refuse(from_id, "holds no replica");
  if (range->find(to) != nullptr) return refuse(to_id, "already holds a replica");
  if (to == nullptr || !to->takes_replica(range->state->bytes))
    return refuse(to_id, "cannot take a replica")
        .with_detail("It is unknown, down, draining, leaving or short of space.");
  if (to->witness && !from->witness)
    return refuse(to_id, "cannot take the rows").with_detail("It is a witness.");
  const Misfit before = misfit(*range, *from), after = misfit(*range, *to, from);
  if (after.breach > before.breach) return refuse(to_id, "does not fit the tablespace");
  if (after > before) return refuse(to_id, "shares a locality with another replica");
  const Move move = replace(*range, from, to);
  if (!move.keeps_quorum()) return refuse(from_id, "is needed for the quorum");
  layout.start(move, "quorate.move_replica()");
  return std::move(layout.take_orders().front());
}

}  // namespace quorate::range::placement
