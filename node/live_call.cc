#include "node/live_call.h"

#include "runtime/sync.h"

namespace quorate::node {
namespace {

constexpr runtime::Duration kLiveNodePatience = std::chrono::seconds(10);
constexpr runtime::Duration kLiveNodePoll = std::chrono::milliseconds(100);
// A node that is starting turns all such requests down. A broken connection loses only one.
constexpr int kTurnedDownMax = 3;

runtime::Task<void> cancel_when_down(KvNode* node, NodeId to, runtime::CancelToken token,
                                     runtime::CancelSource* call) {
  runtime::Executor& executor = *node->env().executor;
  for (Status slept; slept.ok() && node->cluster().alive(to);)
    slept = co_await runtime::sleep_for(executor, kLiveNodePoll, token);
  call->cancel(cancelled());
}

}  // namespace

runtime::Task<Result<std::optional<Bytes>>> call_while_live(KvNode* node, NodeId to,
                                                            runtime::RpcMethod method,
                                                            Bytes request,
                                                            runtime::CancelToken token) {
  runtime::Executor& executor = *node->env().executor;
  const range::Cluster& cluster = node->cluster();
  const runtime::Instant deadline = executor.now() + kLiveNodePatience;
  runtime::CancelSource call;
  runtime::TaskScope watching(executor);
  watching.spawn(cancel_when_down(node, to, token, &call));
  for (int turned_down = 0; cluster.alive(to) && turned_down < kTurnedDownMax;) {
    auto asking = node->rpc().call(cluster.peer(to), method, request, deadline, call.token());
    Result<Bytes> answer = co_await asking;
    if (answer.ok()) co_return std::optional<Bytes>(std::move(*answer));
    if (call.cancelled()) break;
    if (executor.now() >= deadline || answer.status().code() != StatusCode::kUnavailable)
      co_return unavailable(fmt::format("node {} is live, but does not answer", to.value))
          .with_detail(answer.status().message());
    turned_down += cluster.reachable(to) ? 1 : 0;
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, kLiveNodePoll, token));
  }
  CO_RETURN_IF_ERROR(token.status());
  co_return std::optional<Bytes>();
}

}  // namespace quorate::node
