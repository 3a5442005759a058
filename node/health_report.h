// What this node sees of the cluster, as gauges and, when it changes, as lines of the log.
// docs/dev/signals.md says which of them shows which fault, and how soon.
#pragma once

#include "node/kv_node.h"

namespace quorate::node {

// Runs until it is destroyed. The node has started.
runtime::Task<void> report_health(KvNode* node);

}  // namespace quorate::node
