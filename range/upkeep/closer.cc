#include "range/upkeep/closer.h"

#include <algorithm>

#include "base/proto.h"
#include "range/allocator/calls.h"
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
  if (!store_.clock().trusted()) co_return;
  const Cluster& cluster = store_.cluster();
  std::vector<runtime::Task<Timestamp>> asked;
  asked.push_back(closable_at(cluster.self()));
  for (const auto& [id, node] : cluster.nodes()) {
    if (id != cluster.self() && cluster.alive(id) && cluster.reachable(id))
      asked.push_back(closable_at(id));
  }
  const std::vector<Timestamp> answers = co_await runtime::when_all(executor_, std::move(asked));
  const Timestamp upto = std::ranges::min(answers);
  for (const RangeId range : reads_.open_at(upto)) {
    const Replica* replica = store_.find_readable(range);
    if (replica != nullptr && cluster.has_quorum(replica->descriptor()) &&
        closing_.insert(range).second)
      scope_.spawn(close(replica->descriptor(), upto));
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

runtime::Task<Timestamp> Closer::closable_at(NodeId node) {
  const Timestamp spared_from = store_.clock().now().add_micros(-kSparedMicros);
  if (node == store_.cluster().self()) {
    const Timestamp oldest = co_await oldest_snapshot_(spared_from);
    co_return oldest.prev();
  }
  auto asking = call_node(&store_, node, Method::kClosable, Bytes(), kClosablePatience);
  const Result<Bytes> answer = co_await asking;
  Timestamp told;
  if (!answer.ok() || !proto::decode(*answer, told.packed).ok()) co_return spared_from;
  co_return std::max(told, spared_from);
}

runtime::Task<Result<Bytes>> Closer::on_closable() {
  const Timestamp upto = co_await closable_at(store_.cluster().self());
  co_return proto::encode(upto.packed);
}

}  // namespace quorate::range
