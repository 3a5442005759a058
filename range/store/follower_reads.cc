#include "range/store/follower_reads.h"

#include <algorithm>

#include "base/mark.h"
#include "range/eval/latch_plan.h"

namespace quorate::range {
namespace {

constexpr int64_t kAwaitedMicrosMax = 30'000'000;
constexpr size_t kFollowerRequestsPerStep = 32;

bool is_past_read(const BatchRequest& batch) {
  if (batch.requests.empty() || !batch.txn.read_ts || batch.txn.uncertainty > batch.txn.read_ts)
    return false;
  return std::ranges::all_of(batch.requests, [](const Request& request) {
    if (const auto* get = std::get_if<GetRequest>(&request)) return get->lock == LockMode::kNone;
    const auto* scan = std::get_if<ScanRequest>(&request);
    return scan != nullptr && scan->lock == LockMode::kNone;
  });
}

}  // namespace

FollowerReads::FollowerReads(Store& store)
    : store_(store),
      executor_(*store.env().executor),
      no_state_(
          executor_, [](const TxnHeader&) { return true; }, Timestamp::max(),
          store.options().limits),
      served_(store.env().metrics->counter("quorate_follower_reads_total",
                                           "Reads that a replica without the lease served")),
      missed_(store.env().metrics->counter(
          "quorate_follower_read_misses_total",
          "Reads under quorate.max_staleness that needed another node")) {}

// --- reading ---

runtime::Task<std::optional<BatchResponse>> FollowerReads::serve(const BatchRequest* batch) {
  if (batch->read_from == ReadFrom::kLeaseholder)
    promises_.note(*batch);
  else if (!is_past_read(*batch))
    co_return std::nullopt;
  const bool follows = batch->read_from == ReadFrom::kFollowedReplica;
  if (follows) follow(batch->range);
  BatchResponse out;
  out.responses.reserve(batch->requests.size());
  out.responses.emplace_back();
  Progress progress;
  size_t bytes = 0;
  for (Replica* replica = replica_for(*batch); replica != nullptr; replica = replica_for(*batch)) {
    Verdict verdict = read_step(*replica, *batch, progress, out);
    while (verdict == Verdict::kDone && out.responses.size() < batch->requests.size() &&
           !batch->is_spent(bytes += answer_bytes(out.responses.back()))) {
      out.responses.emplace_back();
      progress = Progress();
      const bool rests = out.responses.size() % kFollowerRequestsPerStep == 0;
      verdict = rests ? Verdict::kYield : read_step(*replica, *batch, progress, out);
    }
    if (verdict == Verdict::kYield) {
      runtime::Task<Status> pause = await_next_step(replica, &progress, {});
      (void)co_await pause;
      continue;
    }
    if (out.error.code() == StatusCode::kCorruption) {
      store_.suspects().insert(batch->range);
      break;
    }
    out.store = store_.options().id;
    out.now = store_.clock().peek();
    out.by_follower = replica->leaseholder() == nullptr;
    if (verdict == Verdict::kFailed) {
      out.outcome = Outcome::kError;
      out.responses.clear();
    } else if (out.by_follower) {
      MARK("range: a follower serves a read");
      MARK_IF(batch->read_from == ReadFrom::kLeaseholder, "range: a read relies on a promise");
      served_.add();
    }
    co_return std::move(out);
  }
  if (follows && store_.local_leaseholder(batch->range) == nullptr) missed_.add();
  co_return std::nullopt;
}

bool FollowerReads::has_applied(const Replica& replica, LogIndex index) const {
  return replica.applied() >= index || store_.options().planted.has<"follower_unapplied">();
}

bool FollowerReads::has_applied(const Replica& replica, const Closed& closed) const {
  return closed.upto && has_applied(replica, closed.index);
}

Replica* FollowerReads::replica_for(const BatchRequest& batch) {
  if (batch.read_from == ReadFrom::kLeaseholder) {
    const ReadPromise* promise = promises_.covering(batch);
    return promise != nullptr ? replica_for(batch, promise->span, promise->applied) : nullptr;
  }
  const auto followed = followed_.find(batch.range);
  if (followed == followed_.end()) return nullptr;
  const Closed& closed = followed->second.reached;
  return batch.txn.read_ts <= closed.upto ? replica_for(batch, closed.span, closed.index) : nullptr;
}

// safety: follower-applied
Replica* FollowerReads::replica_for(const BatchRequest& batch, const KeySpan& span,
                                    LogIndex index) {
  Replica* replica = store_.find_readable(batch.range);
  if (replica == nullptr || !has_applied(*replica, index)) return nullptr;
  if (batch.txn.read_ts < replica->gc_threshold()) return nullptr;  // safety: gc-threshold
  if (lies_in(batch, span) && lies_in(batch, replica->descriptor().span)) return replica;
  MARK("range: a followed range has split or merged");
  return nullptr;
}

Verdict FollowerReads::read_step(Replica& replica, const BatchRequest& batch, Progress& progress,
                                 BatchResponse& out) {
  Evaluation e{.context = replica,
               .state = no_state_,
               .planted = store_.options().planted,
               .txn = batch.txn,
               .read_ts = batch.txn.read_ts,
               .uncertainty = batch.txn.read_ts,
               .may_yield = true};
  e.may_detach = true;
  const std::unique_ptr<storage::ReadView> view = store_.engine().view();
  e.view = view.get();
  Verdict verdict;
  const Request& request = batch.requests[out.responses.size() - 1];
  Response& response = out.responses.back();
  if (const auto* get = std::get_if<GetRequest>(&request)) {
    verdict = eval_get(e, get->view(), response.emplace<GetResponse>());
  } else if (std::holds_alternative<RefreshRequest>(request)) {
    response.emplace<RefreshResponse>().unchanged = true;  // the promise says so
    verdict = Verdict::kDone;
  } else {
    if (!progress.begun) response.emplace<ScanResponse>();
    verdict =
        eval_scan(e, std::get<ScanRequest>(request), std::get<ScanResponse>(response), progress);
  }
  CHECK(verdict != Verdict::kBlocked && !e.need);
  out.error = std::move(e.error);
  return verdict;
}

std::optional<Timestamp> FollowerReads::closed_time(Timestamp oldest) const {
  const auto times = times_.lock();
  const auto least = std::ranges::lower_bound(*times, oldest);
  if (least == times->end()) return std::nullopt;
  return *least;
}

// --- following ---

void FollowerReads::follow(RangeId range) {
  const bool known = followed_.contains(range);
  if (!known && (followed_.size() >= kFollowedMax || store_.find_readable(range) == nullptr))
    return;
  followed_[range].asked = executor_.now();
  if (!known && on_followed) on_followed();
}

// A replica that lags gets no further index to wait for, or it might never reach one.
std::vector<RangeId> FollowerReads::open_at(Timestamp time) const {
  std::vector<RangeId> out;
  for (const auto& [range, followed] : followed_) {
    if (!followed.awaited.upto && followed.reached.upto < time) out.push_back(range);
  }
  return out;
}

void FollowerReads::note_closed(RangeId range, Timestamp upto, CloseResponse answer) {
  if (const auto followed = followed_.find(range); followed != followed_.end())
    followed->second.awaited = {upto, std::move(answer.span), answer.applied};
}

void FollowerReads::refresh() {
  const runtime::Instant now = executor_.now();
  // What a range has reached is kept while it can't advance: a node that is cut off has no more.
  std::erase_if(followed_, [&](const auto& entry) {
    const Followed& f = entry.second;
    return store_.find(entry.first) == nullptr ||
           (f.reached.upto ? f.advanced : now) > f.asked + kFollowedFor;
  });
  std::vector<Timestamp> times;
  Timestamp collected;
  for (auto& [range, followed] : followed_) {
    const Replica* replica = store_.find_readable(range);
    if (replica == nullptr) continue;
    if (has_applied(*replica, followed.awaited)) {
      followed.reached = std::exchange(followed.awaited, {});
      followed.advanced = now;
    }
    // After a recovery the log may never get that far.
    if (followed.awaited.upto.add_micros(kAwaitedMicrosMax) < store_.clock().peek())
      followed.awaited = {};
    collected.forward(replica->gc_threshold());
    if (has_applied(*replica, followed.reached)) times.push_back(followed.reached.upto);
  }
  // A range that is stuck must not hold readers at a time that the others no longer have.
  std::erase_if(times, [collected](Timestamp time) { return time < collected; });
  std::ranges::sort(times);
  times_.lock()->swap(times);
}

}  // namespace quorate::range
