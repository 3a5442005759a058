#include "range/store/write_room.h"

#include <fmt/format.h>

#include "base/limits.h"
#include "runtime/memory_pressure.h"

namespace quorate::range {
namespace {

// Bulk loads and the catalog need writes of this size.
constexpr size_t kAlwaysTakenBytes = 2u << 20;
// The joined pieces, a copy when a run is published, and one for the checkpoint.
constexpr size_t kCopiesAtApply = 3;
// Those, ten more until a message is admitted, and some for caches.
constexpr size_t kFreePerWrittenByte = 16;

}  // namespace

void WriteRoom::step(Cluster& cluster) {
  if (!runtime::address_space_is_limited()) return;
  if (!bytes_max_)
    bytes_max_ = std::max(kAlwaysTakenBytes, runtime::free_address_space() / kFreePerWrittenByte);
  if (cluster.nodes().size() < 2) return;
  cluster.mutable_self().write_bytes_max = bytes_max_;
  (void)claim_.raise_to(kCopiesAtApply * std::min(*bytes_max_, limits::kValueBytesMax));
}

Status WriteRoom::check(const Cluster& cluster, const RangeDescriptor& range, size_t bytes) {
  if (bytes <= kAlwaysTakenBytes) return Status();
  for (const ReplicaDescriptor& replica : range.replicas) {
    const NodeInfo* const node = cluster.find(replica.node);
    if (node == nullptr || bytes <= node->write_bytes_max.value_or(bytes)) continue;
    return resource_exhausted("out of memory", sqlstate::kOutOfMemory)
        .with_detail(fmt::format("Node {} has memory for a write of {} bytes, and this one has {}.",
                                 node->id.value, *node->write_bytes_max, bytes))
        .with_hint("Restart that node with a higher limit (ulimit -v).");
  }
  return Status();
}

}  // namespace quorate::range
