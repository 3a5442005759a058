// A split makes some commits slower. So a range splits only between slices of tenants, which seldom
// commit together, between indexes, or where it is too large a piece to even out busy nodes.
#include <fmt/format.h>

#include <algorithm>

#include "range/placement/steps.h"

namespace quorate::range::placement {
namespace {

constexpr double kSplitBusyLeast = 0.6;
constexpr double kSplitLoadLeast = 0.1;  // of the node's capacity
// At a time. Each takes a number from one counter, and changes the directory.
constexpr size_t kSliceSplitsMax = 8;

double lasting(Load load) { return std::min(load.recent, load.steady); }
double lasting_busy(const Node& node) { return lasting(node.load) / node.cores; }
double highest_busy(const Node& node) {
  return std::max(node.load.recent, node.load.steady) / node.cores;
}

bool is_free_to_split(const Range& range) {
  return range.state->may_split && !range.state->held && range.can_change();
}

bool is_hot(const Range& range) {
  const RangeState& state = *range.state;
  return is_free_to_split(range) && lasting_busy(*range.lease) >= kSplitBusyLeast &&
         lasting(state.lease_load) >= kSplitLoadLeast * range.lease->cores;
}

}  // namespace

void split_between_slices(Layout& layout) {
  const auto is_due = [](const Range& range) {
    return !range.state->slice_border.empty() && !range.state->held && range.is_led();
  };
  size_t splits = std::ranges::count_if(
      layout.ranges(), [&](const Range& range) { return is_due(range) && range.changing; });
  for (Range& range : layout.ranges()) {
    if (!is_due(range) || range.changing) continue;
    if (splits++ < kSliceSplitsMax)
      layout.split_at(range, range.state->slice_border, "its tenants are placed separately");
    range.changing = true;
  }
}

// The last rows of one index and the first of another would tie two groups into one. Its commits
// span ranges anyway, so its node need not be busy.
void split_between_indexes(Layout& layout) {
  for (Range& range : layout.ranges()) {
    if (range.state->group && !range.state->index_border.empty() && is_free_to_split(range))
      layout.split_at(range, range.state->index_border, "it holds parts of two indexes");
  }
}

void split_hot_ranges(Layout& layout) {
  const Node* idlest = nullptr;
  for (const Node* n : layout.cluster().nodes) {
    if (!n->open || n->witness || n->status != NodeStatus::kLive) continue;
    if (idlest == nullptr || highest_busy(*n) < highest_busy(*idlest)) idlest = n;
  }
  if (idlest == nullptr) return;
  const double low = highest_busy(*idlest);
  for (Range& range : layout.ranges()) {
    const RangeState& state = *range.state;
    if (!is_hot(range)) continue;
    // Both halves would stay with their clients.
    if (state.gateway_share > kGatewayMajority) continue;
    const double high = lasting_busy(*range.lease);
    const double load = lasting(state.lease_load) / range.lease->cores;
    if (high - low < kBusyGap * (high + low) / 2 || load < (high - low) / 2) continue;
    layout.order(Order::Kind::kSplit, {.range = &range},
                 fmt::format("n{} is {:.0f} % busy, n{} {:.0f} %", range.lease->id.value,
                             100 * high, idlest->id.value, 100 * low));
  }
}

}  // namespace quorate::range::placement
