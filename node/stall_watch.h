// Notices that this node runs only in fits and starts: its process or virtual machine is stopped
// again and again, it swaps, or syncs block its thread. Such a node renews its support in time, but
// every request to it waits for its next turn. So it gives its leases away until it runs well again
// (safety: stalled-sheds). To the others, a node behind slow links is the same, so it does likewise.
#pragma once

#include "node/kv_node.h"

namespace quorate::node {

// Keeps NodeInfo::stalling of this node up to date, and calls `on_stalling` when that is set.
runtime::Task<void> watch_stalls(KvNode* node, std::function<void()> on_stalling);

}  // namespace quorate::node
