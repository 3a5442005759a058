#include "range/cluster/gossip_codec.h"

#include "base/proto.h"

namespace quorate::range {

Status parse(BytesView bytes, google::protobuf::MessageLite* into) {
  if (into->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return Status();
  return corruption("malformed message " + into->GetTypeName());
}

pb::Versions to_message(const Versions& versions) {
  pb::Versions out;
  out.set_oldest(version_number(versions.oldest));
  out.set_newest(version_number(versions.newest));
  out.set_promised(version_number(versions.promised));
  out.set_active(version_number(versions.active));
  return out;
}

Versions from_message(const pb::Versions& message) {
  return {Version(message.oldest()), Version(message.newest()), Version(message.promised()),
          Version(message.active())};
}

pb::NodeInfo to_message(const NodeInfo& node) {
  pb::NodeInfo out;
  out.set_id(node.id.value);
  out.set_address(node.address);
  out.set_sql_address(node.sql_address);
  out.set_http_address(node.http_address);
  out.set_release(node.version);
  out.set_incarnation(node.incarnation);
  out.set_beat(node.beat);
  out.set_started(node.started.packed);
  out.set_draining(node.draining);
  out.set_ranges(node.ranges);
  out.set_leases(node.leases);
  out.set_oldest_read(node.oldest_read.packed);
  out.set_space(node.space);
  out.set_leaving(node.leaving);
  if (node.load) out.set_load(*node.load);
  if (node.write_bytes_max) out.set_write_bytes_max(*node.write_bytes_max);
  if (!node.locality.empty()) out.set_locality(node.locality);
  if (node.capacity != 0) out.set_capacity(node.capacity);
  if (node.busy) out.set_busy(*node.busy);
  if (node.free_bytes != 0) out.set_free_bytes(node.free_bytes);
  if (node.restarted) out.set_restarted(true);
  if (node.witness) out.set_witness(true);
  if (node.allocator) out.set_allocator(node.allocator.value);
  for (const NodeId id : node.missed) out.add_missed(id.value);
  for (const NodeId id : node.slow) out.add_slow(id.value);
  if (node.stalling) out.set_stalling(true);
  if (node.catching_up) out.set_catching_up(true);
  if (node.shutdown != Shutdown::kNone) out.set_shutdown(static_cast<uint32_t>(node.shutdown));
  *out.mutable_versions() = to_message(node.versions);
  if (!node.unknown.empty()) *out.mutable_unknown_fields() = node.unknown;
  return out;
}

NodeInfo from_message(const pb::NodeInfo& message) {
  NodeInfo out;
  out.id = NodeId(message.id());
  out.address = message.address();
  out.sql_address = message.sql_address();
  out.http_address = message.http_address();
  out.version = message.release();
  out.incarnation = message.incarnation();
  out.beat = message.beat();
  out.started = Timestamp(message.started());
  out.draining = message.draining();
  out.ranges = message.ranges();
  out.leases = message.leases();
  out.oldest_read = Timestamp(message.oldest_read());
  out.space = static_cast<uint8_t>(message.space());
  out.leaving = message.leaving();
  if (message.has_load()) out.load = message.load();
  if (message.has_write_bytes_max()) out.write_bytes_max = message.write_bytes_max();
  out.locality = message.locality();
  out.capacity = message.capacity();
  if (message.has_busy()) out.busy = message.busy();
  out.free_bytes = message.free_bytes();
  out.restarted = message.restarted();
  out.witness = message.witness();
  out.allocator = Term(message.allocator());
  for (const uint64_t id : message.missed()) out.missed.emplace_back(id);
  for (const uint64_t id : message.slow()) out.slow.emplace_back(id);
  out.stalling = message.stalling();
  out.catching_up = message.catching_up();
  out.shutdown = static_cast<Shutdown>(message.shutdown());
  out.versions = from_message(message.versions());
  out.unknown = message.unknown_fields();
  return out;
}

pb::Gossip gossip_of(const Cluster& cluster) {
  pb::Gossip out;
  out.set_cluster(cluster.identity().cluster);
  for (const auto& [id, node] : cluster.nodes()) *out.add_nodes() = to_message(node);
  if (cluster.root()) out.set_root(proto::encode(*cluster.root()));
  cluster.version().tell(out.mutable_version());
  return out;
}

std::optional<RangeDescriptor> root_of(const pb::Gossip& gossip) {
  RangeDescriptor root;
  if (gossip.root().empty() || !proto::decode(gossip.root(), root).ok()) return std::nullopt;
  return root;
}

}  // namespace quorate::range
