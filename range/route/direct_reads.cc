#include "range/route/direct_reads.h"

#include <algorithm>

#include "base/mark.h"
#include "base/proto.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {
namespace {

// How long a reactor relies on what the store has told it about a node.
constexpr runtime::Duration kNodeKnownFor = std::chrono::milliseconds(50);
constexpr runtime::Duration kDirectProbeTimeout = std::chrono::seconds(1);

uint64_t at_least_one_ms(runtime::Duration d) {
  return static_cast<uint64_t>(std::max<int64_t>(1, d / std::chrono::milliseconds(1)));
}

// A read that does not wait for locks stays behind its session's earlier commits and unlocks, which
// go through the router. Otherwise it could be refused because of a lock that they release.
bool is_waiting_read(const Request& request) {
  const auto waits = [](const auto* read) {
    return read != nullptr && read->wait != WaitPolicy::kNoWait &&
           read->wait != WaitPolicy::kSkipLocked;
  };
  return waits(std::get_if<GetRequest>(&request)) || waits(std::get_if<ScanRequest>(&request));
}

bool is_leaseholders_answer(const BatchResponse& response) {
  return response.outcome == Outcome::kOk || response.outcome == Outcome::kNeedTimestamp ||
         (response.outcome == Outcome::kError && response.now && !is_lease_moving(response));
}

}  // namespace

DirectReads::DirectReads(runtime::Env& env, RangeRouter& router, runtime::Inbox& store,
                         runtime::StoreLock& lock)
    : env_(env),
      router_(router),
      store_(store),
      lock_(lock),
      rpc_(env),
      remote_(rpc_),
      watcher_(*env.executor),
      probes_(*env.executor) {
  rpc_.handle(Method::kBatch,
              [this](runtime::PeerId from, Bytes r) { return serve(from, std::move(r)); });
}

// --- sending ---

bool DirectReads::carries(const BatchRequest& batch) {
  return batch.read_from == ReadFrom::kLeaseholder && !batch.trace &&
         std::ranges::all_of(batch.requests, is_waiting_read);
}

bool DirectReads::reaches(NodeId node) {
  Known& known = nodes_[node];
  if (env_.executor->now() >= known.until) {
    const runtime::StoreLock::Hold hold = lock_.try_hold();
    if (!hold) return false;
    known.target = look_up(node);
    known.until = env_.executor->now() + kNodeKnownFor;
    if (known.has_failed) begin_probe(known);
  }
  return known.target.peer != 0 && !known.has_failed;
}

RemoteBatches::Target DirectReads::look_up(NodeId node) {
  Cluster& cluster = router_.store().cluster();
  const NodeInfo* info = cluster.find(node);
  if (info == nullptr || node == cluster.self() || info->address.empty() ||
      cluster.displaced(node) || !cluster.is_up(node) || cluster.way(node) != Way::kDirect)
    return {};
  return {node, env_.network->peer(info->address), info->incarnation};
}

runtime::Task<BatchResponse> DirectReads::send(NodeId node, BatchRequest batch,
                                               runtime::CancelToken token) {
  runtime::Hlc& clock = router_.store().clock();
  const runtime::Instant sent = env_.executor->now();
  const runtime::Duration patience = std::chrono::milliseconds(batch.patience_ms);
  batch.now = clock.now();
  batch.patience_ms = at_least_one_ms(patience - RemoteBatches::way_back(patience));
  if (watcher_.size() == 0) watcher_.spawn(watch_calls());
  auto sending = remote_.send(nodes_[node].target, proto::encode(batch), sent + patience, token);
  BatchResponse response = co_await sending;
  if (response.now) (void)clock.update(response.now);
  if (is_leaseholders_answer(response) || (token.cancelled() && !response.now)) co_return response;

  MARK("range: the router takes a direct read over");
  const runtime::Instant now = env_.executor->now();
  if (!response.now) nodes_[node].has_failed = true;
  runtime::Duration left = sent + patience - now;
  // As in the router, a long wait for a lock outlasts the failover that has ended it.
  if (left > runtime::Duration(0) && now - sent >= RemoteBatches::kFailoverTime &&
      locks_rows(batch))
    left = std::max(left, RemoteBatches::kFailoverTime);
  batch.patience_ms = at_least_one_ms(left);
  auto routing = router_.send_from(*env_.executor, store_, std::move(batch), std::move(token));
  co_return co_await routing;
}

runtime::Task<void> DirectReads::watch_calls() {
  for (;;) {
    const Status slept = co_await runtime::sleep_for(*env_.executor, RemoteBatches::kWatchStep);
    if (!slept.ok() || remote_.is_idle()) co_return;
    auto asking = store_.ask(*env_.executor, [store = &router_.store()] {
      return RemoteBatches::live_nodes(store->cluster());
    });
    RemoteBatches::Incarnations live = co_await asking;
    for (auto& [node, known] : nodes_) {
      // Without a direct way there is nothing to probe, and the answers would not come.
      if (known.has_failed || known.target.peer == 0) live.erase(node);
      if (remote_.awaits(node)) begin_probe(known);
    }
    remote_.give_up_except(live);
  }
}

void DirectReads::begin_probe(Known& known) {
  if (known.target.peer == 0 || router_.store().options().planted.has<"direct_link_trusted">())
    return;
  if (!std::exchange(known.is_probed, true)) probes_.spawn(probe(&known));
}

// An empty batch names no range, so it is refused at once.
runtime::Task<void> DirectReads::probe(Known* known) {
  const runtime::Instant deadline = env_.executor->now() + kDirectProbeTimeout;
  auto calling =
      rpc_.call(known->target.peer, Method::kBatch, proto::encode(BatchRequest()), deadline);
  const Result<Bytes> answer = co_await calling;
  MARK_IF(!answer.ok(), "range: a connection for direct reads does not answer");
  known->has_failed = !answer.ok();
  known->is_probed = false;
}

// --- serving ---

runtime::Task<BatchResponse> DirectReads::serve_on_store(
    std::shared_ptr<const BatchRequest> request) {
  return store_.call(*env_.executor, {},
                     [store = &router_.store(), request = std::move(request)](
                         runtime::CancelToken t) { return store->serve(request, std::move(t)); });
}

runtime::Task<Result<Bytes>> DirectReads::serve(runtime::PeerId from, Bytes encoded) {
  auto request = std::make_shared<BatchRequest>();
  CO_RETURN_IF_ERROR(proto::decode(encoded, *request));
  if (!carries(*request)) co_return invalid_argument("only reads may be sent to a session thread");
  BatchResponse response;
  if (!serve_in_place(*request, &response)) {
    MARK("range: a direct read goes on to the store reactor");
    response = co_await large_reads_.serve(from, std::move(request));
  }
  co_return proto::encode(response);
}

bool DirectReads::serve_in_place(const BatchRequest& request, BatchResponse* response) {
  Store& store = router_.store();
  if (store.options().planted.has<"direct_read_unlocked">())
    return store.serve_in_place(request, response);
  const runtime::StoreLock::Hold hold = lock_.try_hold();
  return hold && store.serve_in_place(request, response);
}

}  // namespace quorate::range
