// A question to another node for a view that shows all nodes. A slow node is waited for, so that the
// view lacks only nodes that are down.
#pragma once

#include "node/kv_node.h"

namespace quorate::node {

// On the store reactor. The request may be sent more than once. Nothing: the node is not live, or is
// still starting. Fails if it stays live and gives no answer for ten seconds.
runtime::Task<Result<std::optional<Bytes>>> call_while_live(KvNode* node, NodeId to,
                                                            runtime::RpcMethod method,
                                                            Bytes request,
                                                            runtime::CancelToken token);

}  // namespace quorate::node
