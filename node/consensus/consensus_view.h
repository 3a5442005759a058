// Answers sql::ConsensusInfo from this node's store and, by message, from other nodes.
#pragma once

#include "node/kv_node.h"
#include "runtime/inbox.h"
#include "sql/monitor/consensus_info.h"

namespace quorate::node {

class ActivityService;

// On the store reactor. It handles calls from other nodes until the node's Rpc stops.
std::unique_ptr<sql::ConsensusInfo> make_consensus_view(KvNode& node, ActivityService& activity);
// The same for a session reactor: each member is a call to the store reactor.
std::unique_ptr<sql::ConsensusInfo> make_consensus_port(runtime::Executor& executor,
                                                        sql::ConsensusInfo& view,
                                                        runtime::Inbox& store);

}  // namespace quorate::node
