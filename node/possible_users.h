// Which nodes may have sessions in a database, although they may not answer
// (docs/decisions/0117-databases-in-use.md).
#pragma once

#include "node/kv_node.h"

namespace quorate::node {

// As sql::ClusterActivity::possible_users(), on the store reactor. A node that does not answer is left
// out if its address refuses connections, if it has drained and can't be reached, if it was removed or
// replaced, or after a minute of silence.
runtime::Task<std::vector<NodeId>> find_possible_users(KvNode* node, std::string database,
                                                       std::vector<NodeId> except,
                                                       runtime::CancelToken token);

}  // namespace quorate::node
