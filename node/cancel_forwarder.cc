#include "node/cancel_forwarder.h"

#include "base/proto.h"
#include "node/cancel_request.h"
#include "range/wire/rpc_methods.h"

namespace quorate::node {
namespace {

// Anyone can send cancel requests. Beyond this many that wait for one node, they are dropped.
constexpr size_t kUnansweredCancelsMax = 256;
constexpr runtime::Duration kCancelPatience = std::chrono::seconds(2);

}  // namespace

CancelForwarder::CancelForwarder(KvNode& node, pgwire::CancelRegistry& registry)
    : node_(node), registry_(registry) {
  registry.forward = [this](pgwire::CancelKey key) { return forward(key); };
  node.rpc().handle(range::Method::kCancel,
                    [this](runtime::PeerId, Bytes r) { return on_request(std::move(r)); });
}

// The client's request ends after this, so that it can't hit a later statement.
runtime::Task<void> CancelForwarder::forward(pgwire::CancelKey key) {
  std::vector<NodeId> owners;  // more than one only among ids that are 2,000 apart
  for (const auto& [id, info] : node_.cluster().nodes())
    if (id != node_.id() && pgwire::CancelRegistry::is_of_node(key, id)) owners.push_back(id);
  const CancelRequest request{key.pid, key.secret};
  for (const NodeId id : owners) {
    const runtime::PeerId peer = node_.cluster().peer(id);
    if (peer == 0 || unanswered_[id] >= kUnansweredCancelsMax) continue;
    ++unanswered_[id];
    auto call = node_.rpc().call(peer, range::Method::kCancel, proto::encode(request),
                                 node_.env().executor->now() + kCancelPatience);
    (void)co_await call;
    --unanswered_[id];
  }
}

runtime::Task<Result<Bytes>> CancelForwarder::on_request(Bytes request) {
  CancelRequest wanted;
  CO_RETURN_IF_ERROR(proto::decode(request, wanted));
  const pgwire::CancelKey key{.pid = wanted.pid, .secret = wanted.secret};
  co_await registry_.cancel_here(key);
  co_return Bytes();
}

}  // namespace quorate::node
