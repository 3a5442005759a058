#include "range/route/peer_clocks.h"

#include "base/proto.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::range {

runtime::Task<Result<Bytes>> tell_hybrid_clock(runtime::Hlc* clock, NodeId self, Bytes request) {
  uint64_t meant = 0;
  CO_RETURN_IF_ERROR(proto::decode(request, meant));
  if (meant != self.value) co_return unavailable("another node has this address now");
  if (!clock->trusted()) co_return unavailable("this node's clock is in doubt");
  co_return proto::encode(clock->peek().packed);
}

runtime::Task<Router::ClockReadings> read_peer_clocks(runtime::Executor* executor,
                                                      runtime::Rpc* rpc, const Cluster* cluster,
                                                      runtime::Duration patience,
                                                      runtime::CancelToken token) {
  const runtime::Instant deadline = executor->now() + patience;
  std::vector<NodeId> asked;
  std::vector<runtime::Task<Result<Bytes>>> calls;
  for (const auto& [id, node] : cluster->nodes()) {
    if (id == cluster->self() || node.witness || !cluster->is_prompt(id) || !cluster->peer(id))
      continue;
    asked.push_back(id);
    calls.push_back(rpc->call(cluster->peer(id), Method::kHybridClock, proto::encode(id.value),
                              deadline, token));
  }
  auto calling = runtime::when_all(*executor, std::move(calls));
  const std::vector<Result<Bytes>> answers = co_await calling;
  Router::ClockReadings readings;
  for (size_t i = 0; i < answers.size(); ++i) {
    uint64_t packed = 0;
    if (answers[i].ok() && proto::decode(*answers[i], packed).ok() && packed != 0)
      readings.emplace_back(StoreId(asked[i].value), Timestamp(packed));  // numbered as its node
  }
  co_return readings;
}

}  // namespace quorate::range
