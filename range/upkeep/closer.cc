#include "range/upkeep/closer.h"

#include <algorithm>

#include "base/proto.h"
#include "range/allocator/calls.h"
#include "range/store/call_node.h"
#include "range/store/follower_reads.h"
#include "range/wire/rpc_methods.h"

namespace quorate::range {
namespace {

constexpr runtime::Duration kCloserStep = std::chrono::milliseconds(25);
constexpr uint64_t kStepsBetweenClosings = 10;
constexpr runtime::Duration kClosablePatience = std::chrono::seconds(1);
// Long enough to wait for a commit's reservation (range/serve/reservations.h).
constexpr uint64_t kClosePatienceMs = 5000;

}  // namespace

Closer::Closer(Store& store, RangeRouter& router, OldestSnapshot oldest_snapshot)
    : store_(store),
      router_(router),
      reads_(router.follower_reads()),
      executor_(*store.env().executor),
      oldest_snapshot_(std::move(oldest_snapshot)),
      scope_(executor_) {
  store.rpc().handle(Method::kClosable, [this](runtime::PeerId, Bytes) { return on_closable(); });
  reads_.on_followed = [this] {
    if (!std::exchange(running_, true)) scope_.spawn(run());
  };
}

Closer::~Closer() { reads_.on_followed = nullptr; }

runtime::Task<void> Closer::run() {
  for (uint64_t step = 0; !reads_.empty(); ++step) {
    if (step % kStepsBetweenClosings == 0) scope_.spawn(close_all());
    (void)co_await runtime::sleep_for(executor_, kCloserStep);
    reads_.refresh();
  }
  running_ = false;
}

runtime::Task<void> Closer::close_all() {
  const Result<Timestamp> upto = co_await closable(&store_);
  if (!upto.ok()) co_return;
  const Cluster& cluster = store_.cluster();
  for (const RangeId range : reads_.open_at(*upto)) {
    const Replica* replica = store_.find_readable(range);
    if (replica != nullptr && cluster.has_quorum(replica->descriptor()) &&
        closing_.insert(range).second)
      scope_.spawn(close(replica->descriptor(), *upto));
  }
}

// After a failure the next round tries again. The batch names no gateway, so it attracts no lease.
runtime::Task<void> Closer::close(RangeDescriptor range, Timestamp upto) {
  const RangeDescriptor* known = router_.by_id(range.id);
  if (known == nullptr || known->generation < range.generation) router_.learn(range);
  BatchRequest batch;
  batch.range = range.id;
  batch.txn.read_ts = upto;
  batch.patience_ms = kClosePatienceMs;
  batch.requests.emplace_back(CloseRequest{range.span});
  runtime::Task<BatchResponse> sending = router_.send(std::move(batch), {});
  BatchResponse response = co_await sending;
  closing_.erase(range.id);
  if (response.outcome != Outcome::kOk || response.responses.size() != 1) co_return;
  if (auto* answer = std::get_if<CloseResponse>(&response.responses[0]))
    reads_.note_closed(range.id, upto, std::move(*answer));
}

runtime::Task<Result<Timestamp>> Closer::closable(Store* store) {
  if (!store->clock().trusted()) co_return unavailable("this node's clock is in doubt");
  const Timestamp spared_from = store->clock().now().add_micros(-kSparedMicros);
  std::vector<runtime::Task<Result<Bytes>>> calls;
  for (const NodeId node : nodes_in_reach(store->cluster()))
    calls.push_back(call_node(store, node, Method::kClosable, Bytes(), kClosablePatience));
  const std::vector<Result<Bytes>> answers =
      co_await runtime::when_all(*store->env().executor, std::move(calls));
  Timestamp upto = Timestamp::max();
  for (const Result<Bytes>& answer : answers) {
    Timestamp told;
    if (!answer.ok() || !proto::decode(*answer, told.packed).ok()) co_return spared_from;
    upto = std::min(upto, std::max(told, spared_from));
  }
  co_return upto;
}

runtime::Task<Result<Bytes>> Closer::on_closable() {
  const Timestamp spared_from = store_.clock().now().add_micros(-kSparedMicros);
  const Timestamp oldest = co_await oldest_snapshot_(spared_from);
  co_return proto::encode(oldest.prev().packed);
}

}  // namespace quorate::range
