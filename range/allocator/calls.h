// How a node reaches the allocator.
#pragma once

#include "range/store/store.h"
#include "range/wire/placement_messages.h"

namespace quorate::range {

// By gossip: the live node that runs it in the latest term. Null: none is known.
const NodeInfo* find_allocator(const Cluster& cluster);

// This node, and the live ones that it reaches.
std::vector<NodeId> nodes_in_reach(const Cluster& cluster);

// kUnavailable while there is none, or it is changing: every request may be made again.
runtime::Task<Result<AllocatorAnswer>> ask_allocator(Store* store, AllocatorRequest request);

}  // namespace quorate::range
