// What keeps every quorum alive while nodes restart one after another, whoever paces the restarts:
// a node counts only once it has caught up, and it stops only when the others can do without it.
#pragma once

#include "node/cluster_view.h"
#include "node/kv_node.h"

namespace quorate::node {

// Clears NodeInfo::catching_up once this node's voting replicas have applied what their ranges had
// committed a moment before.
runtime::Task<void> catch_up(KvNode* node, ClusterView* view);

// Returns when every range that has a quorum keeps it without this node, or at the deadline. Nodes
// that are catching up or going do not count, so of two that are told to stop together, one waits.
// Nor do nodes that do not answer now, or that reach each other only through this one.
// True: all nodes are told to stop, so nobody waits. May be called again before the node exits.
runtime::Task<bool> wait_until_dispensable(KvNode* node, runtime::Instant deadline);

}  // namespace quorate::node
