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

}  // namespace quorate::node
