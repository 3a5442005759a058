#include "range/allocator/calls.h"

#include "range/store/call_node.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {
namespace {
constexpr auto kAllocatorPatience = std::chrono::seconds(5);
}

const NodeInfo* find_allocator(const Cluster& cluster) {
  const NodeInfo* best = nullptr;
  for (const auto& entry : cluster.nodes()) {
    const NodeInfo* node = cluster.newest(entry.first);
    if (node->allocator > (best != nullptr ? best->allocator : Term()) && cluster.alive(node->id))
      best = node;
  }
  return best;
}

std::vector<NodeId> nodes_in_reach(const Cluster& cluster) {
  std::vector<NodeId> out{cluster.self()};
  for (const auto& [id, node] : cluster.nodes()) {
    if (id != cluster.self() && cluster.is_up(id)) out.push_back(id);
  }
  return out;
}

runtime::Task<Result<AllocatorAnswer>> ask_allocator(Store* store, AllocatorRequest request) {
  const NodeInfo* allocator = find_allocator(store->cluster());
  if (allocator == nullptr)
    co_return unavailable("no node runs the allocator, which needs a quorum of range 2");
  runtime::Task<Result<Bytes>> call = call_node(store, allocator->id, Method::kAllocator,
                                                proto::encode(request), kAllocatorPatience);
  const Result<Bytes> encoded = co_await call;
  if (encoded.status().code() == StatusCode::kDeadlineExceeded)
    co_return unavailable("the allocator does not answer");
  CO_RETURN_IF_ERROR(encoded.status());
  AllocatorAnswer answer;
  CO_RETURN_IF_ERROR(proto::decode(*encoded, answer));
  co_return std::move(answer);
}

}  // namespace quorate::range
