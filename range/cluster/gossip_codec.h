// Between the structs of range/cluster and the generated classes of range/cluster.proto. Only the
// .cc files of this folder include it.
#pragma once

#include "range/cluster.pb.h"
#include "range/cluster/cluster.h"

namespace quorate::range {

Status parse(BytesView bytes, google::protobuf::MessageLite* into);

pb::Versions to_message(const Versions& versions);
Versions from_message(const pb::Versions& message);
pb::NodeInfo to_message(const NodeInfo& node);
NodeInfo from_message(const pb::NodeInfo& message);

// All that this node knows, without its clock.
pb::Gossip gossip_of(const Cluster& cluster);
std::optional<RangeDescriptor> root_of(const pb::Gossip& gossip);

}  // namespace quorate::range
