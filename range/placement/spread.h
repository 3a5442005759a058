// How well a range's voters are spread over localities.
#pragma once

#include "range/placement/layout.h"

namespace quorate::range::placement {

// The number of voters that share each tier of a node's locality: one byte a tier, the widest
// highest. A move that does not raise it never lets one locality take a majority that it lacked.
using Crowding = uint64_t;

Crowding shared_tiers(const Node& a, const Node& b);
// What a voter on `node` shares with the others. Those on `without` and on dead nodes don't count.
Crowding crowding(const Range& range, const Node& node, const Node* without = nullptr);
// Whether the voter on `node` would share less on another node that takes replicas. The time does
// not grow with the number of nodes.
bool has_better_place(const Range& range, const Node& node);
// "2 voters are in zone=a", for a voter that has a better place on `to`.
std::string describe_crowding(const Range& range, const Node& node, const Node& to);

}  // namespace quorate::range::placement
