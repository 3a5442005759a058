// The steps of plan(), in their order.
#pragma once

#include "range/placement/cost.h"
#include "range/placement/layout.h"

namespace quorate::range::placement {

void finish_learners(Layout& layout, const Cost& cost);
// Returns whether a repair waits for a snapshot's turn. Balance then starts no snapshot.
bool repair_and_spread(Layout& layout, const Cost& cost);
void place_read_replicas(Layout& layout, const Cost& cost, bool repair_waits);
void merge_neighbors(Layout& layout, bool leases_only);
void split_between_slices(Layout& layout);
void split_between_indexes(Layout& layout);
void balance(Layout& layout, const Cost& cost, bool leases_only, uint64_t seed);
void split_hot_ranges(Layout& layout);

}  // namespace quorate::range::placement
