#include "range/route/remote_batches.h"

#include <absl/cleanup/cleanup.h>

#include <algorithm>

#include "base/mark.h"
#include "base/proto.h"
#include "range/cluster/cluster.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {

bool locks_rows(const BatchRequest& request) {
  return std::ranges::any_of(request.requests, [](const Request& r) {
    const auto* get = std::get_if<GetRequest>(&r);
    const auto* scan = std::get_if<ScanRequest>(&r);
    return (get != nullptr && get->lock != LockMode::kNone) ||
           (scan != nullptr && scan->lock != LockMode::kNone);
  });
}

RemoteBatches::Incarnations RemoteBatches::live_nodes(const Cluster& cluster) {
  Incarnations live;
  for (const auto& [id, node] : cluster.nodes()) {
    if (cluster.alive(id)) live[id] = cluster.find(id)->incarnation;
  }
  return live;
}

runtime::Task<BatchResponse> RemoteBatches::send(Target to, Bytes encoded_request,
                                                 runtime::Instant deadline,
                                                 runtime::CancelToken token) {
  BatchResponse response;
  response.outcome = Outcome::kError;
  if (to.peer == 0) {
    response.error = unavailable("no address of node " + to.node.to_string() + " is known");
    co_return response;
  }
  Call call;
  call.incarnation = to.incarnation;
  const absl::Cleanup unregister = [this, at = calls_.emplace(to.node, &call)] {
    calls_.erase(at);
  };
  runtime::CancelHook forward;
  forward.hook(token, [](void* c) { static_cast<Call*>(c)->cancel.cancel(cancelled()); }, &call);
  if (token.cancelled()) call.cancel.cancel(cancelled());  // the hook is for later ones only
  auto calling =
      rpc_.call(to.peer, Method::kBatch, std::move(encoded_request), deadline, call.cancel.token());
  const Result<Bytes> answer = co_await calling;
  if (!answer.ok()) {
    response.error = token.cancelled() ? token.status() : answer.status();
    co_return response;
  }
  Status decoded = proto::decode(*answer, response);
  if (!decoded.ok()) {
    response.outcome = Outcome::kError;
    response.error = decoded;
  }
  co_return response;
}

void RemoteBatches::give_up_except(const Incarnations& live) {
  std::vector<Call*> lost;
  for (const auto& [node, call] : calls_) {
    const auto found = live.find(node);
    if (found == live.end() || found->second != call->incarnation) lost.push_back(call);
  }
  for (Call* call : lost) {
    MARK("range: calls to a node that went away are given up");
    call->cancel.cancel(unavailable("node restarted or became unreachable"));
  }
}

}  // namespace quorate::range
