#include "node/sequence_service.h"

#include "base/proto.h"
#include "range/wire/rpc_methods.h"
#include "runtime/contain.h"

namespace quorate::node {
namespace {

// A draw may have to write the sequence's row. All other requests are answered from memory.
constexpr runtime::Duration kSequenceDrawTimeout = std::chrono::seconds(2);
constexpr runtime::Duration kSequenceQuestionTimeout = std::chrono::seconds(1);

// A node that stalls is not asked, because the asker may hold the lock of the sequence's row.
bool may_answer(KvNode* node, NodeId id) { return id && node->cluster().is_prompt(id); }

NodeId live_leaseholder(KvNode* node, BytesView key) {
  const range::RangeDescriptor* const range = node->router().cached(key);
  const NodeId holder = range != nullptr ? node->router().likely_leaseholder(range->id) : NodeId();
  return holder == node->id() || may_answer(node, holder) ? holder : NodeId();
}

std::vector<NodeId> other_live_replicas(KvNode* node, BytesView key) {
  std::vector<NodeId> out;
  const NodeId holder = live_leaseholder(node, key);
  if (holder && holder != node->id()) out.push_back(holder);
  if (const range::RangeDescriptor* const range = node->router().cached(key))
    for (const range::ReplicaDescriptor& r : range->replicas)
      if (r.node != node->id() && r.node != holder && may_answer(node, r.node))
        out.push_back(r.node);
  return out;
}

runtime::Task<Result<sql::SequenceValues>> send_sequence_request(KvNode* node, NodeId to,
                                                                 sql::SequenceRequest request) {
  const runtime::PeerId peer = node->cluster().peer(to);
  if (peer == 0) co_return unavailable("the node's address is not known");
  const runtime::Duration timeout = request.kind == sql::SequenceRequest::Kind::kDraw
                                        ? kSequenceDrawTimeout
                                        : kSequenceQuestionTimeout;
  auto call = node->rpc().call(peer, range::Method::kSequence, proto::encode(request),
                               node->env().executor->now() + timeout);
  CO_ASSIGN_OR_RETURN(const Bytes reply, co_await call);
  sql::SequenceValues values;
  CO_RETURN_IF_ERROR(proto::decode(reply, values));
  co_return values;
}

runtime::Task<Result<Bytes>> on_sequence_request(KvNode* node, sql::SequenceServer* server,
                                                 Bytes encoded) {
  sql::SequenceRequest request;
  CO_RETURN_IF_ERROR(proto::decode(encoded, request));
  auto serving = runtime::contained(&node->env(), "a sequence", server->serve(request));
  CO_ASSIGN_OR_RETURN(const sql::SequenceValues values, co_await serving);
  co_return proto::encode(values);
}

}  // namespace

void serve_sequences(KvNode* node, sql::SequenceServer* server) {
  server->peers.leaseholder = [node](BytesView key) { return live_leaseholder(node, key); };
  server->peers.replicas = [node](BytesView key) { return other_live_replicas(node, key); };
  server->peers.send = [node](NodeId to, sql::SequenceRequest request) {
    return send_sequence_request(node, to, request);
  };
  node->rpc().handle(range::Method::kSequence, [node, server](runtime::PeerId, Bytes request) {
    return on_sequence_request(node, server, std::move(request));
  });
}

}  // namespace quorate::node
