#include "range/placement/plan.h"

#include "range/placement/steps.h"

namespace quorate::range::placement {

std::vector<Order> plan(const ClusterState& state) {
  Layout layout(state);
  const Cost cost(layout);
  finish_learners(layout, cost);
  layout.find_open_nodes();
  const bool repair_waits = repair_and_spread(layout, cost);
  if (!state.balance_paused) balance(layout, cost, repair_waits, state.seed);
  return layout.take_orders();
}

}  // namespace quorate::range::placement
