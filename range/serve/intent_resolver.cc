#include "range/serve/intent_resolver.h"

#include <absl/cleanup/cleanup.h>

#include <algorithm>

#include "base/mark.h"
#include "range/check_rule.h"
#include "range/serve/commit_queue.h"

namespace quorate::range {
namespace {

using runtime::CancelToken;
using runtime::Task;

// Before anyone pushes a staged transaction: its coordinator is usually about to resolve it.
constexpr runtime::Duration kResolutionGrace = std::chrono::milliseconds(1);
constexpr runtime::Duration kResolutionRetry = std::chrono::milliseconds(50);
// Intents that a sweep looks at, and transactions that are found out about beside each other for
// it.
constexpr size_t kSweepMax = 1'000, kSweptMax = 64;

}  // namespace

IntentResolver::Resolution& IntentResolver::start(const TxnId& txn, const Bytes& anchor,
                                                  const Bytes& key) {
  CHECK_RULE("true-anchor", lease_.planted, !anchor.empty());
  auto [it, fresh] = resolutions_.try_emplace(txn, lease_.executor);
  Resolution& resolution = it->second;
  resolution.anchor = anchor;
  resolution.keys.insert(key);
  if (fresh) tasks_.spawn(resolve(txn, &resolution));
  return resolution;
}

Task<Status> IntentResolver::wait_out(const BatchRequest& batch, Blocked blocked,
                                      runtime::CancelToken token, runtime::Instant deadline) {
  lease_.context.note_lock_wait();
  lease_.queue.hurry(lease_);
  if (blocked.by_intent) {
    const auto wait = waits_.insert(waits_.end(), {batch.txn, blocked});
    const absl::Cleanup leave = [this, wait] { waits_.erase(wait); };
    runtime::WaitList& resolved = meet(blocked.txn, blocked.anchor, blocked.key);
    Status s = co_await resolved.wait(token, deadline);
    co_return wait->aborted.ok() ? s : wait->aborted;
  }
  LockTable& locks = lease_.state.locks;
  for (const TxnHeader& holder : locks.staged_holders(blocked.key, batch.txn.id))
    meet(holder.id, holder.anchor, blocked.key);
  Status s = co_await locks.wait(blocked.key, batch.txn, blocked.mode, token, deadline,
                                 std::chrono::milliseconds(batch.lock_timeout_ms), blocked.passes);
  // A transaction that has ended holds no lock. Its rows just take a while to be published.
  const auto has_ended = [this](const TxnHeader& holder) {
    const auto found = resolutions_.find(holder.id);
    return found != resolutions_.end() && found->second.knows_outcome;
  };
  if (s.sqlstate() == sqlstate::kLockNotAvailable &&
      std::ranges::any_of(locks.staged_holders(blocked.key, batch.txn.id), has_ended)) {
    MARK("range: a lock timeout passes while the rows of an ended transaction are published");
    co_return Status();
  }
  co_return s;
}

void IntentResolver::list_waits(std::vector<LockInfo>& out) const {
  for (const Wait& wait : waits_) {
    if (!wait.txn.id) continue;
    TxnHeader writer;
    writer.id = wait.blocked.txn;
    // Its age decides who is the victim.
    if (const TxnHeader* known = lease_.state.locks.header_of(writer.id))
      writer.began = known->began;
    out.push_back({wait.blocked.key,
                   LockMode::kExclusive,
                   std::move(writer),
                   {wait.txn},
                   {LockMode::kShared}});
  }
}

bool IntentResolver::abort_waits(const TxnId& victim, const Status& reason) {
  bool waited = false;
  for (Wait& wait : waits_) {
    if (wait.txn.id != victim) continue;
    MARK("range: the victim of a deadlock stops waiting for an intent");
    wait.aborted = reason;
    waited = true;
  }
  if (waited) wake_all();
  return waited;
}

void IntentResolver::intent_resolved(const TxnId& txn, const Bytes& key) {
  auto it = resolutions_.find(txn);
  if (it == resolutions_.end()) return;
  it->second.keys.erase(key);
  it->second.waiters.wake_all();
}

void IntentResolver::runs_resolved(const TxnId& txn) {
  auto it = resolutions_.find(txn);
  if (it != resolutions_.end()) it->second.waiters.wake_all();
}

void IntentResolver::wake_all() {
  for (auto& [txn, resolution] : resolutions_) resolution.waiters.wake_all();
}

void IntentResolver::close() {
  for (auto& [txn, resolution] : resolutions_) {
    resolution.waiters.wake_all();
    resolution.cancel.cancel(unavailable("lease was lost"));
  }
}

Task<void> IntentResolver::resolve(TxnId txn, Resolution* resolution) {
  (void)co_await runtime::sleep_for(lease_.executor, kResolutionGrace);
  const CancelToken token = resolution->cancel.token();
  bool resolved = false;
  if (!lease_.closed) resolved = co_await resolve_once(txn, resolution);
  if (!resolved && !lease_.closed)
    (void)co_await runtime::sleep_for(lease_.executor, kResolutionRetry, token);
  resolution->waiters.wake_all();
  // Nobody else would try again for those that queue behind the intents.
  if (!resolved) {
    MARK("range: whoever waits for intents tries again");
    for (const Bytes& key : resolution->keys) lease_.state.locks.wake_all(KeySpan::point(key));
  }
  resolutions_.erase(txn);
}

// Usually by its coordinator. Resolving again would latch rows that the next writer is using.
bool IntentResolver::resolved_meanwhile(const TxnId& txn, const Resolution& resolution) const {
  return resolution.keys.empty() && !resolution.left_behind &&
         lease_.state.runs.of(txn, KeySpan::all()).empty();
}

BatchRequest IntentResolver::batch_of(Request request) const {
  BatchRequest batch;
  batch.range = lease_.context.descriptor().id;
  batch.generation = lease_.context.descriptor().generation;
  batch.gateway = lease_.context.node();
  batch.requests.push_back(std::move(request));
  return batch;
}

Task<bool> IntentResolver::resolve_once(TxnId txn, Resolution* resolution) {
  if (resolved_meanwhile(txn, *resolution)) co_return true;
  ReplicaContext& context = lease_.context;
  const CancelToken token = resolution->cancel.token();
  const Bytes anchor = resolution->anchor;
  const bool waits = resolution->waits;
  Result<TxnRecord> record = co_await conflicts_.outcome(txn, anchor, waits, token);
  if (resolved_meanwhile(txn, *resolution)) co_return true;
  if (!record.ok() && !waits) co_return false;
  if (lease_.planted.has<"intents_stay">()) co_return false;
  if (!record.ok()) {
    MARK("range: the outcome of an intent's transaction is not found");
    context.env().log.info("r{}: could not determine the outcome of {}: {}",
                           context.descriptor().id.value, txn.to_string(),
                           record.status().to_string());
    co_return false;
  }
  CHECK_RULE("prevent-then-abort", lease_.planted,
             record->status == TxnStatus::kCommitted || record->status == TxnStatus::kAborted);
  resolution->knows_outcome = true;
  ResolveRequest resolve;
  resolve.txn = txn;
  resolve.status =
      lease_.planted.has<"resolve_as_aborted">() ? TxnStatus::kAborted : record->status;
  resolve.commit_ts = record->commit_ts;
  std::set<Bytes> keys = resolution->keys;
  keys.insert(record->keys.begin(), record->keys.end());
  for (const Bytes& key : keys) {
    if (context.descriptor().span.contains(key)) resolve.keys.push_back(key);
  }
  BatchRequest batch = batch_of(std::move(resolve));
  BatchResponse response = co_await leaseholder_.serve(std::move(batch), token);
  if (response.outcome == Outcome::kError) {
    MARK("range: intents can't be resolved");
    context.env().log.info("r{}: could not resolve intents of {}: {}",
                           context.descriptor().id.value, txn.to_string(),
                           response.error.to_string());
  }
  if (response.outcome != Outcome::kOk) co_return false;
  const bool runs_gone = co_await resolve_runs(txn, record->status, record->commit_ts, token);
  if (!runs_gone || !resolution->left_behind) co_return runs_gone;
  const Status finished = co_await conflicts_.finish(txn, anchor, std::move(*record), token);
  MARK_IF(finished.ok(), "range: a record that was left behind is finished");
  co_return finished.ok();
}

Task<bool> IntentResolver::resolve_runs(TxnId txn, TxnStatus status, Timestamp commit_ts,
                                        CancelToken token) {
  while (!lease_.state.runs.of(txn, KeySpan::all()).empty()) {
    BatchRequest batch =
        batch_of(ResolveRunsRequest{txn, lease_.context.descriptor().span, status, commit_ts});
    BatchResponse response = co_await leaseholder_.serve(std::move(batch), token);
    if (response.outcome != Outcome::kOk) co_return false;
  }
  co_return true;
}

void IntentResolver::sweep(Timestamp before) {
  if (lease_.closed || lease_.planted.has<"never_sweep">()) return;
  sweep_intents(before);
  // Its coordinator may live and have given up ending it. A long load may also be under way.
  for (const auto& [stored, run] : lease_.state.runs.runs()) {
    if (run.began >= before || resolutions_.size() >= kSweptMax || resolutions_.contains(run.txn))
      continue;
    start(run.txn, run.anchor, run.first).waits = false;
  }
  for (const auto& [txn, anchor] : std::exchange(lease_.state.left_behind, {})) {
    if (resolutions_.size() >= kSweptMax || !lease_.context.descriptor().span.contains(anchor))
      continue;
    start(txn, anchor, anchor).left_behind = true;
  }
}

void IntentResolver::sweep_intents(Timestamp before) {
  if (lease_.state.intents == 0 && !lease_.state.intents_uncertain) return;
  ReplicaContext& context = lease_.context;
  KeySpan span = context.descriptor().span;
  span.start = std::max(span.start, std::exchange(sweep_from_, Bytes()));
  std::unique_ptr<storage::ReadView> view = context.engine().view();
  auto it = view->plains(storage::Keyspace::kIntent, span);
  for (size_t looked_at = 0; it->valid(); it->next()) {
    if (++looked_at > kSweepMax || resolutions_.size() >= kSweptMax) {
      sweep_from_ = it->key();
      return;
    }
    auto intent = parse_intent(it->value());
    if (!intent.ok()) continue;  // whoever reads it tells
    if (intent->ts >= before &&
        context.coordinator_alive(intent->coordinator, intent->coordinator_incarnation))
      continue;
    MARK("range: an intent that nobody has met");
    start(intent->txn, intent->anchor, Bytes(it->key()));
  }
}

void IntentResolver::sweep_runs() {
  if (lease_.closed) return;
  for (const auto& [stored, run] : lease_.state.runs.runs()) {
    if (!lease_.context.coordinator_alive(run.coordinator, run.coordinator_incarnation) &&
        !resolutions_.contains(run.txn)) {
      MARK("range: runs of a dead coordinator");
      start(run.txn, run.anchor, run.first);
    }
  }
}

}  // namespace quorate::range
