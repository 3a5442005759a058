// Carries requests for sequence values between nodes (sql/services/sequence_server.h).
#pragma once

#include "node/kv_node.h"
#include "sql/services/sequence_server.h"

namespace quorate::node {

// `server` lives until the node's calls are stopped.
void serve_sequences(KvNode* node, sql::SequenceServer* server);

}  // namespace quorate::node
