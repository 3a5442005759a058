// Gauges of this node's links to the others, and of its clock against theirs.
//
// Gossip passes through third nodes, so it hides a link that is cut, lossy or slow. Each second a
// node therefore asks up to four peers in turn for the time, and all that missed their last
// question. Only metrics depend on the answers.
#pragma once

#include "node/kv_node.h"

namespace quorate::node {

// Asks and answers until it is destroyed. The node has started.
runtime::Task<void> probe_peers(KvNode* node);

}  // namespace quorate::node
