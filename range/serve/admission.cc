#include "range/serve/admission.h"

#include <algorithm>

#include "base/mark.h"
#include "range/eval/latch_plan.h"
#include "range/serve/cold_rows.h"
#include "range/serve/commit_queue.h"

namespace quorate::range {
namespace {

// About what storage::write_size() will say of a request's writes.
struct ExpectedSize {
  static constexpr size_t kPerKeyBytes = 16;

  static size_t of_keys(const std::vector<Bytes>& keys) {
    size_t bytes = 0;
    for (const Bytes& key : keys) bytes += kPerKeyBytes + key.size();
    return bytes;
  }
  static size_t of_rows(const CommitRows& rows) {
    size_t bytes = 0;
    for (const RowWrite& w : rows.writes) bytes += kPerKeyBytes + w.key.size() + w.value.size();
    return bytes;
  }

  size_t operator()(const CommitRequest& r) const {
    size_t bytes = of_rows(r) + of_keys(r.all_keys);
    for (const CommitPart& part : r.others) bytes += of_rows(part);
    return bytes;
  }
  size_t operator()(const EndTxnRequest& r) const { return of_keys(r.keys) + of_keys(r.resolve); }
  size_t operator()(const ResolveRequest& r) const { return of_keys(r.keys); }
  size_t operator()(const LayRunRequest&) const { return storage::kBulkWriteBytes; }
  size_t operator()(const ResolveRunsRequest&) const { return storage::kBulkWriteBytes; }
  size_t operator()(const ClearRequest&) const { return storage::kBulkWriteBytes; }
  size_t operator()(const auto&) const { return 0; }  // at most a record
};

size_t expected_write_size(const BatchRequest& batch) {
  size_t sum = 0;
  for (const Request& request : batch.requests) {
    const size_t bytes = std::visit(ExpectedSize(), request);
    if (bytes == storage::kBulkWriteBytes) return bytes;
    sum += bytes;
  }
  return sum;
}

}  // namespace

Admission::Admission(const BatchRequest& batch, Claim& first)
    : batch_(batch),
      first_(first),
      last_(&first),
      writes_(may_write(batch)),
      deadline_(first.lease.executor.now() + std::chrono::milliseconds(batch.patience_ms)) {}

void Admission::add(Claim& claim) {
  last_->next = &claim;
  last_ = &claim;
}

Admitted Admission::arrive() {
  runtime::Hlc& clock = first_.lease.context.clock();
  // One of the two clocks is wrong, and both nodes find out which.
  if (!clock.update(std::max(batch_.now, batch_.txn.read_ts)).ok()) {
    MARK("range: a request from a clock beyond the bound");
    return Admitted::kNoLease;
  }
  read_ts_ = batch_.txn.read_ts ? batch_.txn.read_ts : clock.now();
  if (writes_ && !first_.lease.reservations.empty()) first_.lease.reservations.end_decided(batch_);
  just_arrived_ = true;
  return check();
}

Admitted Admission::check() {
  for (Claim* claim = &first_; claim != nullptr; claim = claim->next) {
    Lease& lease = claim->lease;
    if (lease.closed) {
      hint_ = lease.successor;
      return Admitted::kNoLease;
    }
    claim->view = lease.context.lease(read_ts_);
    if (!claim->view.held) {
      hint_ = claim->view.leaseholder_hint;
      return Admitted::kNoLease;
    }
    if (!inside(*claim)) return Admitted::kRangeChanged;
  }
  return Admitted::kYes;
}

bool Admission::inside(const Claim& claim) const {
  const RangeDescriptor& range = claim.lease.context.descriptor();
  if (claim.part == nullptr) return batch_.range == range.id && lies_in(batch_, range.span);
  return lies_in(*claim.part, range.span) &&
         (&claim != &first_ || range.span.contains(batch_.txn.anchor));
}

// A checkpoint that finds no room gets it by what collection lets go. Splits and merges leave
// it to their replica.
bool Admission::needs_room() const {
  const Request& request = batch_.requests[0];
  const storage::Engine& engine = first_.lease.context.engine();
  return writes_ && !std::holds_alternative<GcRequest>(request) &&
         !std::holds_alternative<SplitRequest>(request) &&
         !std::holds_alternative<MergeRequest>(request) && engine.write_slowed() &&
         !engine.lets_pass(expected_write_size(batch_));
}

bool Admission::needs_prefetch() {
  prefetcher_ = first_.lease.context.engine().prefetcher_if_cold();
  if (prefetcher_ != nullptr && cold_rows(*prefetcher_, batch_).empty()) prefetcher_ = nullptr;
  return prefetcher_ != nullptr;
}

// For at most half of the batch's time. Gives what try_enter() says then.
runtime::Task<Admitted> Admission::prefetch(runtime::CancelToken token) {
  MARK("range: a batch waits for its rows to be in memory");
  storage::Prefetcher* const prefetcher = std::exchange(prefetcher_, nullptr);
  const runtime::Instant until =
      first_.lease.executor.now() + std::chrono::milliseconds(batch_.patience_ms / 2);
  runtime::Task<void> fetching = prefetcher->fetch(cold_rows(*prefetcher, batch_), token, until);
  co_await fetching;
  error_ = token.status();
  if (!error_.ok()) co_return Admitted::kFailed;
  if (const Admitted now = check(); now != Admitted::kYes) co_return now;
  if (first_.lease.planted.has<"prefetch_admits">() && !writes_) co_return Admitted::kYes;
  co_return try_enter();
}

// Never past half of the batch's time: a read must not fail for it.
std::optional<runtime::Instant> Admission::reserved_until() const {
  Lease& lease = first_.lease;
  if (writes_ || lease.reservations.empty()) return std::nullopt;
  const std::optional<runtime::Instant> until = lease.reservations.delay(batch_, read_ts_);
  const runtime::Duration half = std::chrono::milliseconds(batch_.patience_ms / 2);
  return until && *until + half < deadline_ ? until : std::nullopt;
}

std::vector<Latch> Admission::latches_in(const Claim& claim) const {
  if (claim.part == nullptr)
    return latches_of(batch_, read_ts_, claim.lease.context.descriptor().span);
  return latches_of_part(*claim.part, batch_.txn,
                         std::get<CommitRequest>(batch_.requests[0]).commit_ts);
}

void Admission::commit_evaluated(Timestamp need) {
  const CommitKind kind = std::get<CommitRequest>(batch_.requests[0]).kind;
  for (Claim* claim = &first_; claim != nullptr; claim = claim->next) {
    if (need)
      claim->lease.reservations.refused(batch_.txn, latches_in(*claim), need);
    else
      claim->lease.reservations.accepted(batch_.txn.id, kind);
  }
}

// All are queued in one step, so two batches wait for each other in one direction only.
void Admission::enqueue() {
  queued_ = true;
  const TxnHeader& txn = batch_.txn;
  for (Claim* claim = &first_; claim != nullptr; claim = claim->next) {
    Lease& lease = claim->lease;
    if (!writes_ && (lease.planted.has<"read_past_latches">() ||
                     free_to_evaluate(lease.latches, batch_, read_ts_)))
      continue;
    claim->guard =
        lease.latches.enqueue(latches_in(*claim), txn.id, txn.coordinator, follows_commits(batch_));
  }
}

bool Admission::latched(const Claim& claim) const {
  if (!claim.guard.valid() || claim.guard.granted()) return true;
  const PlantedBugs& planted = claim.lease.planted;
  if (planted.has<"write_past_latches">() && writes_ && last_ == &first_) return true;
  return planted.has<"split_in_flight">() &&
         std::holds_alternative<SplitRequest>(batch_.requests[0]);
}

Admitted Admission::try_enter() {
  const bool checked = std::exchange(just_arrived_, false);
  queued_ = false;
  if ((checked && needs_prefetch()) || needs_room() || reserved_until()) return Admitted::kMustWait;
  enqueue();
  for (const Claim* claim = &first_; claim != nullptr; claim = claim->next) {
    if (!latched(*claim)) return Admitted::kMustWait;
  }
  return checked ? Admitted::kYes : check();
}

runtime::Task<Admitted> Admission::enter(runtime::CancelToken token, BatchTrace* trace) {
  if (prefetcher_ != nullptr) {
    const Admitted fetched = co_await prefetch(token);
    if (fetched != Admitted::kMustWait) co_return fetched;
  }
  if (!queued_ && !writes_) {
    while (const std::optional<runtime::Instant> until = reserved_until()) {
      MARK("range: a read waits for a commit that has reserved its rows");
      (void)co_await first_.lease.reservations.wait(token, *until);
      error_ = token.status();
      if (!error_.ok()) co_return Admitted::kFailed;
      if (const Admitted now = check(); now != Admitted::kYes) co_return now;
    }
    enqueue();
  } else if (!queued_) {
    MARK("range: a write waits for a checkpoint");
    if (trace != nullptr) trace->stalled();
    storage::Engine& engine = first_.lease.context.engine();
    const bool unlatched =
        first_.lease.planted.has<"paced_write_unlatched">() && !engine.write_stalled();
    error_ = co_await engine.wait_for_pace(token, deadline_);
    // A store that has stopped meanwhile serves no lease: the write goes to another replica.
    if (!engine.health().ok()) co_return Admitted::kNoLease;
    if (!error_.ok()) co_return Admitted::kFailed;
    if (const Admitted now = check(); now != Admitted::kYes) co_return now;
    enqueue();
    if (unlatched && last_ == &first_) co_return Admitted::kYes;
  }
  for (Claim* claim = &first_; claim != nullptr; claim = claim->next) {
    if (latched(*claim)) continue;
    claim->lease.queue.hurry(claim->lease);
    claim->lease.promises.wake();
  }
  for (Claim* claim = &first_; claim != nullptr; claim = claim->next) {
    if (latched(*claim)) continue;
    MARK_IF(last_ != &first_, "range: a colocated commit waits for latches");
    if (trace != nullptr) trace->waits_for(claim->guard);
    error_ = co_await claim->lease.latches.wait(claim->guard, token, deadline_);
    if (!error_.ok()) {
      MARK("range: a latch is waited for in vain");
      co_return Admitted::kFailed;
    }
    if (const Admitted now = check(); now != Admitted::kYes) co_return now;
  }
  co_return Admitted::kYes;
}

}  // namespace quorate::range
