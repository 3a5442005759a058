#include "range/route/store_port.h"

#include "base/mark.h"
#include "range/serve/commit_queue.h"
#include "range/store/follower_reads.h"
#include "range/store/store.h"

namespace quorate::range {

StorePort::StorePort(runtime::Env& env, RangeRouter& router, runtime::Inbox& store,
                     runtime::StoreLock& lock, PlantedBugs planted)
    : executor_(*env.executor),
      router_(router),
      store_(store),
      lock_(lock),
      planted_(planted),
      calls_(
          env.metrics->counter("quorate_store_calls_total",
                               "Request batches that session threads sent to the storage thread")),
      refusals_(env.metrics->counter(
          "quorate_store_lock_refusals_total",
          "Local reads that were sent to the storage thread because the store was locked")) {
  if (env.network != nullptr) direct_.emplace(env, router, store, lock);
}

void StorePort::drop_stale_copies() {
  const uint64_t version = router_.cache_version();
  if (std::exchange(version_, version) == version) return;
  copies_.clear();
  leases_.clear();
}

// A wrong answer costs a round trip, so it is not worth the store lock every time.
NodeId StorePort::likely_leaseholder(RangeId range) {
  constexpr runtime::Duration kFresh = std::chrono::milliseconds(20);
  Lease& lease = leases_[range];
  if (lease.holder && executor_.now() < lease.stale) return lease.holder;
  if (const runtime::StoreLock::Hold hold = lock_.try_hold())
    lease = {router_.likely_leaseholder(range), executor_.now() + kFresh};
  return lease.holder;
}

const RangeDescriptor* StorePort::cached(BytesView key) {
  drop_stale_copies();
  if (auto it = copies_.upper_bound(key);
      it != copies_.begin() && (--it)->second.span.contains(key))
    return &it->second;
  const runtime::StoreLock::Hold hold = lock_.try_hold();
  const RangeDescriptor* known = hold ? router_.cached(key) : nullptr;
  return known == nullptr ? nullptr : &(copies_[known->span.start] = *known);
}

runtime::Task<Result<RangeDescriptor>> StorePort::locate(Bytes key, runtime::CancelToken token) {
  const uint64_t version = router_.cache_version();
  auto call = store_.call(executor_, token, [router = &router_, key](runtime::CancelToken t) {
    return router->locate(key, std::move(t));
  });
  Result<RangeDescriptor> found = co_await call;
  drop_stale_copies();
  if (found.ok() && version == version_) copies_[found->span.start] = *found;
  co_return std::move(found);
}

Router::Local StorePort::local(BytesView key) {
  if (planted_.has<"touch_from_outside">()) return router_.local(key);
  runtime::StoreLock::Hold hold = lock_.try_hold();
  if (!hold) {
    MARK("range: the store lock is refused");
    refusals_.add();
    return {};
  }
  const Local found = router_.local(key);
  return {found.descriptor, found.leaseholder, found.store, std::move(hold)};
}

bool StorePort::guess_row(BytesView key, RowSet* out) {
  const runtime::StoreLock::Hold hold = lock_.try_hold();
  return hold && router_.guess_row(key, out);
}

// Without the lock nothing is known, and to assume peers is never wrong.
bool StorePort::has_peers() {
  const runtime::StoreLock::Hold hold = lock_.try_hold();
  return !hold || router_.has_peers();
}

runtime::Task<Router::ClockReadings> StorePort::read_clocks(runtime::Duration patience,
                                                            runtime::CancelToken token) {
  return store_.call(executor_, std::move(token),
                     [router = &router_, patience](runtime::CancelToken t) {
                       return router->read_clocks(patience, std::move(t));
                     });
}

runtime::Task<BatchResponse> StorePort::send(BatchRequest batch, runtime::CancelToken token) {
  if (direct_ && DirectReads::carries(batch)) {
    const NodeId holder = likely_leaseholder(batch.range);
    if (direct_->reaches(holder) && !router_.follower_reads().promises().attracts(batch))
      return direct_->send(holder, std::move(batch), std::move(token));
  }
  calls_.add();
  if (one_phase_commit_of(batch) != nullptr) return commit(std::move(batch), std::move(token));
  return forward(std::move(batch), std::move(token));
}

runtime::Task<BatchResponse> StorePort::commit(BatchRequest batch, runtime::CancelToken token) {
  auto shared = std::make_shared<BatchRequest>(std::move(batch));
  CommitQueue& queue = router_.store().commit_queue();
  std::shared_ptr<OnePhaseCommit> evaluated;
  if (const runtime::StoreLock::Hold hold = lock_.try_hold()) {
    Replica* const anchor = router_.store().find(shared->range);
    if (anchor != nullptr && anchor->leaseholder() != nullptr && queue.admits_session_commits()) {
      auto commit = std::make_shared<OnePhaseCommit>(shared, *anchor->env().executor);
      const Evaluated outcome =
          commit->find_parts(*anchor) ? commit->try_evaluate() : Evaluated::kBlocked;
      if (outcome == Evaluated::kAnswered) co_return queue.signed_response(*commit);
      if (outcome == Evaluated::kWrites) evaluated = std::move(commit);
    }
  }
  if (evaluated != nullptr) {
    MARK("range: a session reactor evaluates a commit");
    runtime::Task<BatchResponse> proposing = queue.propose(std::move(evaluated), executor_);
    BatchResponse answer = co_await proposing;
    // Otherwise nothing was written, and the router knows where to try again.
    if (answer.outcome == Outcome::kOk || answer.error.code() == StatusCode::kAmbiguous)
      co_return answer;
    shared = std::make_shared<BatchRequest>(*shared);  // the store may still look at the first
  }
  runtime::Task<BatchResponse> forwarding = forward(std::move(*shared), std::move(token));
  co_return co_await forwarding;
}

runtime::Task<BatchResponse> StorePort::forward(BatchRequest batch, runtime::CancelToken token) {
  auto call = router_.send_from(executor_, store_, std::move(batch), std::move(token));
  if (planted_.has<"lock_across_wait">()) return await_holding(std::move(call));
  return call;
}

runtime::Task<BatchResponse> StorePort::await_holding(runtime::Task<BatchResponse> call) {
  const runtime::StoreLock::Hold hold = lock_.try_hold();
  co_return co_await call;
}

}  // namespace quorate::range
