#include "node/delegation_service.h"

#include "node/session_reactors.h"
#include "range/wire/rpc_methods.h"
#include "runtime/contain.h"
#include "sql/session/delegate_messages.h"

namespace quorate::node {

using runtime::Task;

DelegationService::DelegationService(KvNode& node, sql::NodeServices& services)
    : node_(node), delegates_(services), inbox_(*node.env().executor) {
  node.rpc().handle(range::Method::kDelegate,
                    [this](runtime::PeerId, Bytes r) { return on_request(std::move(r)); });
}

Task<Result<Bytes>> DelegationService::send(runtime::Executor& from, NodeId to, Bytes request,
                                            runtime::CancelToken token) {
  if (&from == &inbox_.executor()) return call(to, std::move(request), std::move(token));
  return inbox_.call(from, std::move(token),
                     [this, to, request = std::move(request)](runtime::CancelToken t) mutable {
                       return call(to, std::move(request), std::move(t));
                     });
}

Task<Result<Bytes>> DelegationService::call(NodeId to, Bytes request, runtime::CancelToken token) {
  const runtime::PeerId peer = node_.cluster().peer(to);
  if (peer == 0 || !node_.cluster().is_prompt(to)) co_return Bytes();
  const runtime::Instant deadline = inbox_.executor().now() + 2 * sql::kDelegateTime;
  auto answer =
      node_.rpc().call(peer, range::Method::kDelegate, std::move(request), deadline, token);
  co_return co_await answer;
}

Task<Result<Bytes>> DelegationService::on_request(Bytes request) {
  if (reactors_ != nullptr && reactors_->are_in_use())
    return reactors_->serve_delegated(std::move(request));
  return serve_delegated(&node_.env(), &delegates_, std::move(request));
}

Task<Result<Bytes>> serve_delegated(runtime::Env* env, sql::Delegates* delegates, Bytes request) {
  return runtime::contained(env, "a statement of another node",
                            delegates->serve(std::move(request)));
}

}  // namespace quorate::node
