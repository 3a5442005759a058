// Decides which leases a busy node gives to others where no allocator does. Plain arithmetic on measured requests per
// second; range/upkeep/upkeep.cc measures, waits until the advice has lasted, and acts.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/ids.h"

namespace quorate::range {

// How often something happens in a second, averaged over a few seconds.
class Rate {
 public:
  // `count` came in the last `seconds`.
  void add(double count, double seconds);
  double value() const { return value_; }

 private:
  double value_ = 0;
};

// A range's requests per second by gateway, averaged over a few seconds.
class RequestRates {
 public:
  // `requests` came in the last `seconds`.
  void add(const std::vector<std::pair<NodeId, uint64_t>>& requests, double seconds);
  double total() const;
  // The largest share that one gateway has; zero for an idle range.
  double top_share() const;
  NodeId top_gateway() const;
  bool is_idle() const;

  Rate yields, entries;

 private:
  std::map<NodeId, double> rates_;
};

struct MovableLease {
  RangeId range;
  double load = 0;
  std::vector<NodeId> targets;  // voters that could take it now
};

struct LeaseMove {
  RangeId range;
  NodeId to;
  bool operator==(const LeaseMove&) const = default;
};

// `own` and `others` are the loads of all leases of this node and of each other node. Nothing moves
// while `own` is below `least` or near the mean. Each move narrows the gap between its two nodes,
// so under a steady load the moves come to an end.
std::vector<LeaseMove> plan_lease_moves(double own, std::map<NodeId, double> others,
                                        std::vector<MovableLease> leases, double least);

}  // namespace quorate::range
