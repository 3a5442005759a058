#include "range/route/range_router.h"

#include <algorithm>

#include "base/mark.h"
#include "base/proto.h"
#include "range/keys.h"
#include "range/route/led_changes.h"
#include "range/route/peer_clocks.h"
#include "range/serve/commit_queue.h"
#include "range/store/follower_reads.h"
#include "range/tracing/batch_trace.h"
#include "range/wire/rpc_methods.h"
#include "runtime/fault_points.h"

namespace quorate::range {
namespace {

constexpr auto kRetryPause = std::chrono::milliseconds(20);
// How long a split may take to arrive in the directory.
constexpr auto kLocatePatience = std::chrono::seconds(5);
// A range that serves nowhere is looked for in the directory so often, so long.
constexpr auto kLookUpEvery = std::chrono::milliseconds(500);
constexpr uint64_t kLookUpPatienceMs = 500;

bool has_effects(const BatchRequest& request) {
  for (const Request& r : request.requests) {
    if (std::holds_alternative<CommitRequest>(r) || std::holds_alternative<EndTxnRequest>(r) ||
        std::holds_alternative<SplitRequest>(r)) {
      return true;
    }
  }
  return false;
}

bool has_commit(const BatchRequest& request) {
  return std::any_of(request.requests.begin(), request.requests.end(),
                     [](const Request& r) { return std::holds_alternative<CommitRequest>(r); });
}

void note_leaves_node(BatchRequest& request) {
  for (Request& r : request.requests) {
    if (auto* commit = std::get_if<CommitRequest>(&r)) commit->only_copy = false;
  }
}

// Mostly short; now and then longer than anybody who meets a staging has patience with it.
runtime::Duration draw_late(runtime::Random& random) {
  if (random.chance(0.3)) return std::chrono::milliseconds(random.below(8'000));
  const uint64_t most = uint64_t{1} << random.below(10);
  return std::chrono::milliseconds(random.below(most));
}

}  // namespace

bool is_lease_moving(const BatchResponse& response) {
  return response.outcome == Outcome::kError && response.error.code() == StatusCode::kUnavailable &&
         response.error.message().ends_with("proposal refused: leadership is moving");
}

RangeRouter::RangeRouter(runtime::Env& env, runtime::Hlc& clock, runtime::Rpc& rpc,
                         Cluster& cluster, Store& store)
    : env_(env),
      clock_(clock),
      rpc_(rpc),
      cluster_(cluster),
      store_(store),
      system_(env, clock, *this, cluster.self()),
      follower_reads_(std::make_unique<FollowerReads>(store)),
      remote_(rpc),
      scope_(*env.executor) {}

RangeRouter::~RangeRouter() { scope_.cancel_all(); }

void RangeRouter::start() {
  rpc_.handle(Method::kLedChanges, [this](runtime::PeerId, Bytes request) {
    return serve_led_changes(&store_, std::move(request));
  });
  rpc_.handle(Method::kHybridClock, [this](runtime::PeerId, Bytes request) {
    return tell_hybrid_clock(&clock_, cluster_.self(), std::move(request));
  });
  follower_reads_->promises().start();
  scope_.spawn(watch_loop());
}

runtime::Task<Router::ClockReadings> RangeRouter::read_clocks(runtime::Duration patience,
                                                              runtime::CancelToken token) {
  return read_peer_clocks(env_.executor, &rpc_, &cluster_, patience, std::move(token));
}

void RangeRouter::learn(const RangeDescriptor& descriptor) {
  if (!descriptor.id || descriptor.span.empty()) return;
  if (descriptor.span.start.empty()) cluster_.learn_root(descriptor);
  cache_.learn(descriptor);
}

const RangeDescriptor* RangeRouter::cached(BytesView key) {
  CHECK_MSG(runtime::may_read_store(), "the store is touched without its lock");
  return cache_.by_key(key);
}

Router::Local RangeRouter::local(BytesView key) {
  const RangeDescriptor* known = cached(key);
  if (known == nullptr) return {};
  return {known, store_.local_leaseholder(known->id), store_.options().id};
}

runtime::Task<Result<RangeDescriptor>> RangeRouter::locate(Bytes key, runtime::CancelToken token) {
  if (const RangeDescriptor* known = cached(key)) co_return *known;
  if (Replica* local = store_.find_by_key(key); local != nullptr && local->started()) {
    learn(local->descriptor());
    if (const RangeDescriptor* known = cached(key)) co_return *known;
  }
  if (!cluster_.root()) {
    MARK("range: a node does not know where the directory is");
    co_return unavailable("the location of the range directory is not known yet");
  }
  if (cluster_.root()->span.contains(key)) {
    learn(*cluster_.root());
    co_return *cluster_.root();
  }
  const runtime::Instant deadline = env_.executor->now() + kLocatePatience;
  while (env_.executor->now() < deadline) {
    if (token.cancelled()) co_return token.status();
    CO_ASSIGN_OR_RETURN(RangeDescriptor found,
                        co_await ask_directory(key, SystemKv::kPatienceMs, token));
    if (found.id && found.span.contains(key)) {
      learn(found);
      // Not kept: what is known of its left half is newer, and tells that it was split since.
      if (const RangeDescriptor* known = cached(key)) co_return *known;
    }
    MARK("range: the directory lacks a split's child");
    // Between a split and its arrival in the directory there is no word of the right half.
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kRetryPause, token));
  }
  co_return unavailable("the directory has no range for key " + escape_bytes(key));
}

runtime::Task<Result<RangeDescriptor>> RangeRouter::ask_directory(Bytes key, uint64_t patience_ms,
                                                                  runtime::CancelToken token) {
  KeySpan span{keys::directory_key(""), key_successor(keys::directory_key(key))};
  CO_ASSIGN_OR_RETURN(SystemKv::Entry entry,
                      co_await system_.last(std::move(span), patience_ms, token));
  RangeDescriptor found;
  if (!entry.value.empty()) CO_RETURN_IF_ERROR(decode(entry.value, found));
  co_return found;
}

// All whom the cached descriptor names were asked in vain: they may have been replaced.
runtime::Task<void> RangeRouter::look_up_anew(RangeId range, runtime::CancelToken token) {
  const RangeDescriptor* known = by_id(range);
  if (known == nullptr || known->span.start.empty()) co_return;
  const Bytes start = known->span.start;
  auto found = co_await ask_directory(start, kLookUpPatienceMs, token);
  if (found.ok() && found->id && found->span.contains(start)) learn(*found);
}

uint64_t RangeRouter::patience_left(runtime::Instant deadline, runtime::Duration way_back) const {
  const runtime::Duration left = deadline - env_.executor->now() - way_back;
  return static_cast<uint64_t>(
      std::max<int64_t>(1, std::chrono::duration_cast<std::chrono::milliseconds>(left).count()));
}

NodeId RangeRouter::likely_leaseholder(RangeId range) {
  if (store_.local_leaseholder(range) != nullptr) return cluster_.self();
  return cache_.leaseholder(range);
}

// Who to ask: the one that was named, then the replicas in turn, silent nodes last. A node that
// stalls may not answer for long, and is giving its leases away. It is asked only if another says so.
NodeId RangeRouter::choose(const RangeDescriptor& descriptor, NodeId hint, size_t attempt) const {
  const auto stalls = [this](NodeId id) {
    const NodeInfo* node = cluster_.find(id);
    return id != cluster_.self() && node != nullptr && node->stalling;
  };
  if (hint && cluster_.reachable(hint) && (attempt == 0 ? !stalls(hint) : cluster_.alive(hint)))
    return hint;
  std::vector<NodeId> order;
  for (const auto& r : descriptor.replicas) {
    if (r.role == ReplicaRole::kVoter && cluster_.is_up(r.node)) order.push_back(r.node);
  }
  if (!std::ranges::all_of(order, stalls)) std::erase_if(order, stalls);
  if (order.empty()) {
    for (const auto& r : descriptor.replicas) order.push_back(r.node);
  }
  return order.empty() ? NodeId() : order[attempt % order.size()];
}

runtime::Task<BatchResponse> RangeRouter::deliver(NodeId to,
                                                  std::shared_ptr<const BatchRequest> request,
                                                  runtime::Instant deadline,
                                                  runtime::CancelToken token) {
  if (to == cluster_.self()) return store_.serve(std::move(request), std::move(token));
  const NodeInfo* node = cluster_.find(to);
  return remote_.send({to, cluster_.peer(to), node == nullptr ? 0 : node->incarnation},
                      proto::encode(*request), deadline, std::move(token));
}

std::optional<Timestamp> RangeRouter::closed_time(Timestamp oldest) {
  return follower_reads_->closed_time(oldest);
}

runtime::Task<BatchResponse> RangeRouter::send(BatchRequest batch, runtime::CancelToken token) {
  if (batch.read_from == ReadFrom::kLeaseholder &&
      !(has_peers() && follower_reads_->promises().attracts(batch)))
    return send_to_leaseholder(std::move(batch), std::move(token));
  return send_to_nearest(std::move(batch), std::move(token));
}

runtime::Task<BatchResponse> RangeRouter::send_from(runtime::Executor& from, runtime::Inbox& store,
                                                    BatchRequest batch,
                                                    runtime::CancelToken token) {
  return store.call(from, std::move(token),
                    [this, batch = std::move(batch)](runtime::CancelToken t) mutable {
                      return send(std::move(batch), std::move(t));
                    });
}

runtime::Task<BatchResponse> RangeRouter::send_to_nearest(BatchRequest batch,
                                                          runtime::CancelToken token) {
  CHECK(runtime::on_store_core());
  std::optional<BatchResponse> here = co_await follower_reads_->serve(&batch);
  if (here) co_return std::move(*here);
  co_return co_await send_to_leaseholder(std::move(batch), std::move(token));
}

runtime::Task<BatchResponse> RangeRouter::send_to_leaseholder(BatchRequest batch,
                                                              runtime::CancelToken token) {
  CHECK(runtime::on_store_core());
  auto request = std::make_shared<BatchRequest>(std::move(batch));
  runtime::Instant deadline =
      env_.executor->now() + std::chrono::milliseconds(request->patience_ms);
  const runtime::Duration patience = std::chrono::milliseconds(request->patience_ms);
  const runtime::Duration way_back = RemoteBatches::way_back(patience);
  const bool writes = has_effects(*request);
  const RangeId range = request->range;
  // All copies of a split name one generation, the latest known now (safety: split-once).
  const bool splits =
      request->requests.size() == 1 && std::holds_alternative<SplitRequest>(request->requests[0]);
  if (const Replica* own = splits ? store_.find(range) : nullptr)
    request->generation = std::max(request->generation, own->descriptor().generation);
  bool sent_away = false, prolonged = false;
  runtime::Instant looked_up = env_.executor->now();
  std::string last_reason;
  DeliveryTrace trace(*request, *env_.executor);
  NodeId hint = likely_leaseholder(range);
  if (const Replica* own = hint ? nullptr : store_.find(range)) hint = own->leader_node();
  hint = with_cache_faults(range, hint);
  for (size_t attempt = 0;; ++attempt) {
    BatchResponse response;
    response.resent = sent_away;
    // What was cached when the cluster was smaller may name only nodes that are gone: a replica of
    // our own knows better.
    const RangeDescriptor* descriptor = by_id(range);
    if (Replica* own = store_.find(range); sent_away && own != nullptr && own->started() &&
                                           descriptor != nullptr &&
                                           own->descriptor().generation > descriptor->generation) {
      MARK("range: a router learns from its own replica");
      learn(own->descriptor());
      descriptor = by_id(range);
    }
    // The directory's own range is gossiped.
    if (attempt > 0 && descriptor != nullptr && descriptor->span.start.empty() && cluster_.root()) {
      learn(*cluster_.root());
      descriptor = by_id(range);
    }
    NodeId to = hint;
    uint64_t generation = request->generation;
    if (descriptor != nullptr) {
      to = choose(*descriptor, hint, attempt);
      if (!splits) generation = descriptor->generation;
    }
    if (!to) {
      MARK("range: a range is forgotten while it is asked for");
      response.outcome = Outcome::kRangeMismatch;  // forgotten meanwhile: the caller locates again
      co_return response;
    }
    // Somebody may still look at an earlier one.
    if (request.use_count() > 1) request = std::make_shared<BatchRequest>(*request);
    request->generation = generation;
    request->now = clock_.now();
    if (to != cluster_.self()) {
      request->patience_ms = patience_left(deadline, way_back);
      note_leaves_node(*request);
    }
    trace.sends();
    const runtime::Instant sent = env_.executor->now();
    response = co_await deliver_with_faults(to, request, deadline, token);
    response.resent = sent_away;
    trace.answered(to, response);
    if (response.now) (void)clock_.update(response.now);
    for (const RangeDescriptor& d : response.descriptors) learn(d);
    if (is_lease_moving(response)) response.outcome = Outcome::kNotLeaseholder;
    switch (response.outcome) {
      case Outcome::kOk:
      case Outcome::kNeedTimestamp:
        cache_.set_leaseholder(range, to);
        co_return response;
      case Outcome::kRangeMismatch:
        co_return response;
      case Outcome::kNotLeaseholder:
        if (!clock_.standing().ok() && !(writes && sent_away)) {
          MARK("range: who asks has a clock that is out");
          response.outcome = Outcome::kError;
          response.error = clock_.standing();
          co_return response;
        }
        hint = response.leaseholder == to ? NodeId() : response.leaseholder;
        last_reason = "it has no leaseholder";
        break;
      case Outcome::kError: {
        if (to == cluster_.self() || token.cancelled()) co_return response;
        // From the transport, or an answer? Only what never reached the other side's evaluation may
        // be tried again.
        const StatusCode code = response.error.code();
        if (response.now ||
            (code != StatusCode::kUnavailable && code != StatusCode::kDeadlineExceeded &&
             code != StatusCode::kCancelled)) {
          co_return response;
        }
        MARK("range: a node does not answer");
        sent_away = true;
        last_reason = "node " + to.to_string() + " does not answer";
        hint = NodeId();
        break;
      }
    }
    cache_.forget_leaseholder(range);
    if (const runtime::Instant now = env_.executor->now();
        now - sent >= RemoteBatches::kFailoverTime && now < deadline && locks_rows(*request) &&
        !std::exchange(prolonged, true)) {
      MARK("range: a wait for a lock loses its leaseholder");
      deadline = std::max(deadline, now + RemoteBatches::kFailoverTime);
    }
    if (env_.executor->now() + kRetryPause + way_back >= deadline) {
      MARK_IF(writes && sent_away, "range: a router does not know what became of a write");
      const std::string what = "range " + range.to_string() + " is not available: " + last_reason;
      response.outcome = Outcome::kError;
      response.error = writes && sent_away
                           ? ambiguous(what + "; the write may or may not have happened")
                           : unavailable(what);
      co_return response;
    }
    if (attempt == 0) continue;
    Status slept = co_await runtime::sleep_for(*env_.executor, kRetryPause, token);
    if (!slept.ok()) {
      response.outcome = Outcome::kError;
      response.error = slept;
      co_return response;
    }
    if (env_.executor->now() - looked_up < kLookUpEvery) continue;
    MARK("range: a range that nobody serves is looked up anew");
    co_await look_up_anew(range, token);
    looked_up = env_.executor->now();
  }
}

NodeId RangeRouter::with_cache_faults(RangeId range, NodeId hint) {
  if (runtime::fires(env_.faults, runtime::FaultPoint::kForgetLease)) hint = NodeId();
  if (runtime::fires(env_.faults, runtime::FaultPoint::kForgetRange)) forget(range);
  return hint;
}

// Not a coroutine, so that it adds no frame outside the simulator.
runtime::Task<BatchResponse> RangeRouter::deliver_with_faults(
    NodeId to, std::shared_ptr<const BatchRequest> request, runtime::Instant deadline,
    runtime::CancelToken token) {
  if (env_.faults != nullptr && to != cluster_.self() && has_commit(*request))
    return deliver_unreliably(to, std::move(request), deadline, std::move(token));
  return deliver(to, std::move(request), deadline, std::move(token));
}

runtime::Task<BatchResponse> RangeRouter::deliver_unreliably(
    NodeId to, std::shared_ptr<const BatchRequest> request, runtime::Instant deadline,
    runtime::CancelToken token) {
  BatchResponse response = co_await deliver(to, request, deadline, token);
  if (runtime::fires(env_.faults, runtime::FaultPoint::kRepeatCommit))
    scope_.spawn(repeat(to, std::make_shared<BatchRequest>(*request)));
  if (runtime::fires(env_.faults, runtime::FaultPoint::kLoseAnswer)) {
    const runtime::Duration late = draw_late(*env_.random);
    (void)co_await runtime::sleep_for(*env_.executor, late, token);
    response = BatchResponse();
    response.outcome = Outcome::kError;
    response.error = unavailable("response was lost");
  }
  co_return response;
}

// Delivers a late duplicate, as a network may.
runtime::Task<void> RangeRouter::repeat(NodeId to, std::shared_ptr<const BatchRequest> request) {
  const runtime::Duration late = draw_late(*env_.random);
  Status slept = co_await runtime::sleep_for(*env_.executor, late);
  if (!slept.ok()) co_return;
  const runtime::Instant deadline =
      env_.executor->now() + std::chrono::milliseconds(request->patience_ms);
  (void)co_await deliver(to, std::move(request), deadline, {});
}

runtime::Task<void> RangeRouter::watch_loop() {
  for (;;) {
    Status slept = co_await runtime::sleep_for(*env_.executor, RemoteBatches::kWatchStep);
    if (!slept.ok()) co_return;
    if (!remote_.is_idle()) remote_.give_up_except(RemoteBatches::live_nodes(cluster_));
  }
}

}  // namespace quorate::range
