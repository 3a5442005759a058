#include "range/store/held_promises.h"

#include <algorithm>

#include "base/mark.h"
#include "range/keys.h"
#include "range/serve/commit_parts.h"
#include "range/serve/lease.h"
#include "range/store/call_node.h"
#include "range/wire/rpc_methods.h"
#include "runtime/fault_points.h"

namespace quorate::range {
namespace {

// A promise is asked for after so many reads within kPromiseLasts, and so long after the last write.
constexpr uint32_t kReadsForPromise = 32;
constexpr int64_t kUnwrittenMicros = 10'000'000;
// It is renewed until there has been no read for so long.
constexpr runtime::Duration kPromiseUnread = std::chrono::seconds(5);

// The earliest and the latest time on whose rows a request relies.
using ReadTimes = std::pair<Timestamp, Timestamp>;

// Nothing if the request has to do with locks, or is no read.
std::optional<ReadTimes> times_read_by(const Request& request, Timestamp read_ts) {
  const auto is_plain = [](const auto* read) {
    return read != nullptr && read->lock == LockMode::kNone && read->wait == WaitPolicy::kBlock;
  };
  if (is_plain(std::get_if<GetRequest>(&request)) || is_plain(std::get_if<ScanRequest>(&request)))
    return ReadTimes(read_ts, read_ts);
  const auto* proof = std::get_if<RefreshRequest>(&request);
  if (proof == nullptr || !proof->locks.empty()) return std::nullopt;
  ReadTimes times(proof->to, proof->to);
  for (const ReadSpan& read : proof->reads) times.first = std::min(times.first, read.from);
  return times;
}

runtime::Task<Result<PromiseReturned>> take_promise_back(Store* store, RangeId range,
                                                         NodeId follower,
                                                         runtime::Duration patience) {
  runtime::Task<Result<Bytes>> call =
      call_node(store, follower, Method::kReturnPromise, proto::encode(range), patience);
  CO_ASSIGN_OR_RETURN(const Bytes answer, co_await call);
  PromiseReturned returned;
  CO_RETURN_IF_ERROR(proto::decode(answer, returned));
  co_return returned;
}

}  // namespace

void HeldPromises::start() {
  store_.rpc().handle(Method::kPromise,
                      [this](runtime::PeerId, Bytes r) { return on_query(std::move(r)); });
  store_.rpc().handle(Method::kReturnPromise,
                      [this](runtime::PeerId, Bytes r) { return on_take_back(std::move(r)); });
}

bool HeldPromises::attracts(const BatchRequest& batch) {
  if (batch.requests.empty() || !times_read_by(batch.requests[0], batch.txn.read_ts)) return false;
  Slot& slot = slot_of(batch.range);
  if (slot.promises.load(std::memory_order_relaxed) > 0) return true;
  return slot.reads.fetch_add(1, std::memory_order_relaxed) >= kReadsForPromise ||
         runtime::fires(store_.env().faults, runtime::FaultPoint::kEagerPromise);
}

void HeldPromises::note(const BatchRequest& batch) {
  const runtime::Instant now = store_.env().executor->now();
  if (const auto held = held_.find(batch.range); held != held_.end()) {
    held->second.read_at = now;
    return;
  }
  Slot& slot = slot_of(batch.range);
  bool is_busy = false;
  if (slot.reads.load(std::memory_order_relaxed) >= kReadsForPromise) {
    slot.reads.store(0, std::memory_order_relaxed);
    is_busy = now - std::exchange(slot.counted_since, now) < kPromiseLasts;
  }
  const bool is_eager = runtime::fires(store_.env().faults, runtime::FaultPoint::kEagerPromise);
  if (!(is_busy || is_eager) || !is_worth_asking(batch.range, !is_eager)) return;
  held_[batch.range].read_at = now;
  ++slot.promises;
  tasks_.spawn(renew(batch.range));
}

// Beyond memory, each node would have to keep the same pages in its cache.
bool HeldPromises::is_worth_asking(RangeId range, bool must_be_quiet) {
  const Replica* replica = store_.find_readable(range);
  if (replica == nullptr || replica->leaseholder() != nullptr || held_.size() >= kSlots ||
      !replica->is_active(Version::kFifthRelease) ||
      store_.engine().prefetcher_if_cold() != nullptr)
    return false;
  return !keys::is_vital(replica->descriptor().span.start) &&
         (!must_be_quiet ||
          replica->last_written().add_micros(kUnwrittenMicros) < store_.clock().peek());
}

const ReadPromise* HeldPromises::covering(const BatchRequest& batch) {
  const auto held = held_.find(batch.range);
  runtime::Hlc& clock = store_.clock();
  if (held == held_.end() || held->second.is_returned || !clock.trusted()) return nullptr;
  if (store_.env().executor->now() >= held->second.lasts_until) return nullptr;
  const ReadPromise& promise = held->second.promise;
  for (const Request& request : batch.requests) {
    const std::optional<ReadTimes> times = times_read_by(request, batch.txn.read_ts);
    if (!times || times->first < promise.since || times->second > promise.until ||
        !clock.update(times->second).ok())
      return nullptr;
  }
  return &promise;
}

runtime::Task<void> HeldPromises::renew(RangeId range) {
  runtime::Executor& executor = *store_.env().executor;
  Held& held = held_[range];
  while (!held.is_returned && executor.now() - held.read_at < kPromiseUnread) {
    const runtime::Instant asked = executor.now();
    runtime::Task<Result<ReadPromise>> asking = ask(range);
    Result<ReadPromise> promise = co_await asking;
    if (!promise.ok() || !store_.clock().update(promise->since).ok()) break;
    held.promise = std::move(*promise);
    held.lasts_until = asked + kPromiseLasts;
    (void)co_await runtime::sleep_for(executor, kPromiseLasts / 3);
  }
  --slot_of(range).promises;
  held_.erase(range);
}

runtime::Task<Result<ReadPromise>> HeldPromises::ask(RangeId range) {
  const Replica* replica = store_.find_readable(range);
  const NodeId self = store_.options().node;
  const NodeId leader = replica != nullptr ? replica->leader_node() : NodeId();
  if (!leader || leader == self) co_return unavailable("no other node leads the range");
  const PromiseQuery query{range, self};
  runtime::Task<Result<Bytes>> call =
      call_node(&store_, leader, Method::kPromise, proto::encode(query), kPromiseLasts);
  CO_ASSIGN_OR_RETURN(const Bytes answer, co_await call);
  ReadPromise promise;
  CO_RETURN_IF_ERROR(proto::decode(answer, promise));
  co_return promise;
}

runtime::Task<Result<Bytes>> HeldPromises::on_query(Bytes request) {
  PromiseQuery query;
  CO_RETURN_IF_ERROR(proto::decode(request, query));
  Replica* const replica = store_.find(query.range);
  const std::shared_ptr<Leaseholder> holder =
      replica != nullptr ? replica->leaseholder_of(query.range) : nullptr;
  if (holder == nullptr) co_return unavailable("this node does not hold the lease");
  runtime::Task<Result<ReadPromise>> giving = holder->parts().lease().promises.give(
      query.follower, std::bind_front(take_promise_back, &store_, query.range));
  CO_ASSIGN_OR_RETURN(const ReadPromise promise, co_await giving);
  co_return proto::encode(promise);
}

// It also voids a promise that is still on its way here.
runtime::Task<Result<Bytes>> HeldPromises::on_take_back(Bytes request) {
  RangeId range;
  CO_RETURN_IF_ERROR(proto::decode(request, range));
  if (const auto held = held_.find(range); held != held_.end()) held->second.is_returned = true;
  const PromiseReturned returned{store_.clock().now()};
  co_return proto::encode(returned);
}

}  // namespace quorate::range
