#include "txn/txn_channel.h"

#include <algorithm>

#include "base/mark.h"
#include "runtime/memory_wait.h"

namespace quorate::txn {

using range::BatchRequest;
using range::BatchResponse;
using runtime::CancelToken;
using runtime::Task;

namespace {
// A transaction over more ranges than this forgets the stores of the earliest ones.
constexpr size_t kRangesRemembered = 256;

bool is_plain_read(const range::Request& request) {
  if (const auto* get = std::get_if<range::GetRequest>(&request))
    return get->lock == LockMode::kNone;
  const auto* scan = std::get_if<range::ScanRequest>(&request);
  return scan != nullptr && scan->lock == LockMode::kNone;
}
}  // namespace

Timestamp TxnChannel::observed_at(RangeId range) const {
  for (const auto& [r, store] : served_by_) {
    if (r != range) continue;
    for (const auto& [s, ts] : observed_) {
      if (s == store) return ts;
    }
  }
  return Timestamp();
}

void TxnChannel::note(RangeId range, const BatchResponse& response) {
  stats.proposals += response.proposals;
  // A store has its node's number.
  if (response.store && response.store.value != node_.sender.node().value)
    stats.count_remote(NodeId(response.store.value));
  if (response.store && response.now) note_store(range, response.store, response.now);
}

void TxnChannel::note_obstacle(RangeId range, const BatchResponse& response) {
  const StatusCode code = response.error.code();
  if (code == StatusCode::kUnavailable || code == StatusCode::kAmbiguous) obstacle->range = range;
  for (const range::TraceEvent& e : response.trace)
    if (e.kind == range::TraceKind::kConflict) *obstacle = {obstacle->range, e.key, e.txn, e.node};
}

bool TxnChannel::has_observed(StoreId store) const {
  return std::ranges::any_of(observed_, [store](const auto& seen) { return seen.store == store; });
}

Timestamp TxnChannel::latest_observed() const {
  Timestamp latest;
  for (const auto& [store, clock] : observed_) latest.forward(clock);
  return latest;
}

void TxnChannel::note_store(RangeId range, StoreId store, Timestamp now) {
  if (!has_observed(store)) observed_.push_back({store, now});
  for (auto& [r, served_by] : served_by_) {
    if (r == range) {
      served_by = store;
      return;
    }
  }
  if (served_by_.size() < kRangesRemembered)
    served_by_.emplace_back(range, store);
  else
    served_by_[stats.ranges % kRangesRemembered] = {range, store};
  ++stats.ranges;
}

void TxnChannel::note_in_place(const range::Router::Local& local) {
  ++stats.requests;
  node_.counters.requests.add();
  note_store(local.descriptor->id, local.store, header.observed);
}

range::Leaseholder::Reader TxnChannel::reader(const range::Router::Local& local) {
  header.observed = Timestamp();
  for (const auto& [store, ts] : observed_) {
    if (store == local.store) header.observed = ts;
  }
  if (!header.observed) header.observed = node_.sender.clock().peek();
  return {header, node_.sender.node()};
}

Task<BatchResponse> TxnChannel::send(RangeId range, uint64_t generation,
                                     std::vector<range::Request> requests, CancelToken token,
                                     uint64_t patience_ms, uint32_t bytes_max) {
  BatchRequest batch;
  batch.range = range;
  batch.bytes_max = bytes_max;
  batch.generation = generation;
  batch.txn = header;
  batch.txn.observed = observed_at(range);
  batch.lock_timeout_ms = lock_timeout_ms;
  batch.patience_ms = patience_ms + lock_timeout_ms;  // so that the timeout is what ends a wait
  batch.requests = std::move(requests);
  batch.read_from = read_from;
  const bool is_plain = is_plain_read(batch.requests.front());
  const bool unbounded = is_plain && !batch.txn.observed;
  const bool lacks_clocks = is_plain && !sends_clocks_;
  if (is_plain && sends_clocks_) batch.clocks = observed_;
  const auto traced = trace ? trace->sends(batch) : nullptr;
  ++stats.requests;
  node_.counters.requests.add();
  BatchResponse response = co_await node_.sender.send(std::move(batch), std::move(token));
  note(range, response);
  if (obstacle != nullptr) note_obstacle(range, response);
  if (traced && trace) trace->answered(*traced, response);
  if (unbounded && response.outcome == range::Outcome::kNeedTimestamp) {
    // Only the answer has told which store serves the range. If that store was met before the
    // row was written, the same read is certain now.
    if (const Timestamp observed = observed_at(range); observed && observed < response.need) {
      MARK("txn: an uncertain row is newer than its store's observed clock");
      response.need = header.read_ts;
    }
  }
  if (lacks_clocks && response.lease_moved) {
    MARK("txn: a read is repeated with all clocks since its lease has moved");
    sends_clocks_ = true;
    response.need = header.read_ts;
  }
  co_return response;
}

Task<BatchResponse> TxnChannel::send_one(RangeId range, uint64_t generation,
                                         range::Request request) {
  std::vector<range::Request> requests;
  requests.push_back(std::move(request));
  return send(range, generation, std::move(requests), token);
}

Task<void> TxnChannel::observe_peers(runtime::Duration patience) {
  const runtime::Instant asked = node_.sender.executor().now();
  auto reading = node_.sender.read_clocks(patience, token);
  const range::Router::ClockReadings readings = co_await reading;
  for (const auto& [store, now] : readings) {
    if (node_.sender.clock().update(now).ok() && !has_observed(store))
      observed_.push_back({store, now});
  }
  observe_own_clock();
  if (trace && !readings.empty()) trace->read_clocks(asked, readings.size());
}

void TxnChannel::observe_own_clock() {
  const StoreId own(node_.sender.node().value);
  if (!has_observed(own)) observed_.push_back({own, node_.sender.clock().peek()});
}

void TxnChannel::observe_own_clock_at_read() {
  CHECK(observed_.empty());
  observed_.push_back({StoreId(node_.sender.node().value), header.read_ts});
}

// A refresh up to time zero proves nothing and pushes no writer, but a range that no longer has all
// of the span refuses it.
Task<Status> TxnChannel::observe_clock(Target target, KeySpan span, uint64_t patience_ms) {
  range::RefreshRequest nothing;
  nothing.reads.push_back({std::move(span), Timestamp()});
  BatchRequest batch;
  batch.range = target.id;
  batch.generation = target.generation;
  batch.txn = header;
  batch.patience_ms = patience_ms;
  batch.requests.emplace_back(std::move(nothing));
  const auto traced = trace ? trace->sends(batch) : nullptr;
  ++stats.requests;
  node_.counters.requests.add();
  const BatchResponse response = co_await node_.sender.send(std::move(batch), token);
  if (response.outcome == range::Outcome::kOk) note(target.id, response);
  if (traced && trace) trace->answered(*traced, response);
  if (response.outcome == range::Outcome::kRangeMismatch)
    co_return unavailable("the range has changed");
  co_return response.error;
}

runtime::Task<Result<MemoryHold>> TxnChannel::hold_memory(size_t bytes) {
  if (!must_hold_memory(bytes)) co_return MemoryHold();
  runtime::Task<Result<MemoryHold>> holding =
      runtime::wait_and_hold(node_.sender.executor(), memory(), bytes, token);
  co_return co_await holding;
}

}  // namespace quorate::txn
