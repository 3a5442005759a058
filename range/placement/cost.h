// The one cost that balance lowers. It is the sum of
//
//   processor   (busy share)^4 for each node, so that it matters only on busy nodes
//   disk        (share of its disk / mean share - 1)^2 for each node
//   gateways    a credit for each lease on the node that sends most of its requests
//
// A node's terms are weighted by its size, so the cost is least where all shares are equal.
// A move must gain more than its price under both averages of load. The cost cannot fall for ever,
// so under a steady load the moves end. The one exception is that disks neither keep a lease from its
// clients nor take it from them.
#pragma once

#include "range/placement/layout.h"

namespace quorate::range::placement {

// The least differences between two nodes that pay for a move, as shares of their mean.
inline constexpr double kBusyGap = 0.25, kDiskGap = 0.10;
// A node whose ranges are moving anyway goes on to this gap. Otherwise it would stop at the very
// edge, where any noise starts the next move.
inline constexpr double kBusyGapInMotion = 0.10;
// Below this busy share, no difference pays.
inline constexpr double kBusyLeast = 0.45;
// An indivisible group takes its commits along, so none of them becomes dearer. It moves from this
// busy share on, and always for the smaller gap.
inline constexpr double kBusyLeastOfGroup = 0.15;
// A gateway attracts a lease with more than this share of the requests.
inline constexpr double kGatewayMajority = 0.6;

inline double busy_gap(const Node& from, bool indivisible) {
  return from.in_motion || indivisible ? kBusyGapInMotion : kBusyGap;
}
inline double busy_least(bool indivisible) { return indivisible ? kBusyLeastOfGroup : kBusyLeast; }

// One move, and those of the leases that follow it from the same node to the same node.
using Moves = std::span<const Move>;

class Cost {
 public:
  explicit Cost(Layout& layout);

  // 1 for a node whose disk is as full of replicas as the mean.
  double disk_level(const Node& node) const { return node.weight / node.disk_bytes / mean_share_; }
  // By how much the move lowers the cost, under the average that shows less.
  double gain(const Move& move) const;
  // The same, less the price.
  double profit(Moves moves) const;
  // Names the clients if they draw the lease, else the term that gains most.
  std::string reason(Moves moves) const;

 private:
  struct Gains;
  Gains gains(Moves moves, double Load::* average) const;
  void put_clients_first(Moves moves, Gains& gains, double Load::* average) const;
  double disk_gain(const Node& node, double added) const;
  double price(Moves moves, const Gains& gains, double Load::* average) const;

  double mean_cores_ = 1, mean_disk_bytes_ = 1, mean_share_ = 1;
};

}  // namespace quorate::range::placement
