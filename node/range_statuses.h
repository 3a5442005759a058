// From what all replicas say to one status for each range. Some lag, and they answer at different
// times.
#pragma once

#include "range/store/store.h"

namespace quorate::node {

// Drops the replicas that are left of absorbed ranges.
void drop_absorbed(std::vector<range::RangeStatus>& replicas);
// In the order of their keys.
std::vector<range::RangeStatus> newest_of_each(std::vector<range::RangeStatus> replicas);
// Whether each key is in exactly one of these ranges, which are in order.
bool covers_all_once(const std::vector<range::RangeStatus>& ranges);

// Finds the voters that lack entries which no witness of their range has any more.
class Stranded {
 public:
  explicit Stranded(const std::vector<range::RangeStatus>& replicas);
  bool is(const range::RangeDescriptor& range, const range::ReplicaDescriptor& replica) const;

 private:
  std::map<std::pair<RangeId, NodeId>, const range::RangeStatus*> by_place_;
};

}  // namespace quorate::node
