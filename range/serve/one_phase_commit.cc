#include "range/serve/one_phase_commit.h"

#include <algorithm>

#include "base/mark.h"
#include "range/check_rule.h"
#include "range/eval/commit_checks.h"
#include "range/eval/early_lookups.h"
#include "range/eval/latch_plan.h"
#include "range/serve/cold_rows.h"
#include "range/serve/early_release.h"

namespace quorate::range {
namespace {

// On a session reactor, a larger commit would hold the locks of its ranges for long.
constexpr size_t kStraightKeysMax = 512, kStraightBytesMax = 64u << 10;

}  // namespace

const CommitRequest* one_phase_commit_of(const BatchRequest& batch) {
  if (batch.requests.size() != 1) return nullptr;
  const auto* commit = std::get_if<CommitRequest>(&batch.requests[0]);
  return commit != nullptr && commit->kind == CommitKind::kOnePhase ? commit : nullptr;
}

OnePhaseCommit::OnePhaseCommit(std::shared_ptr<const BatchRequest> batch,
                               runtime::Executor& executor)
    : batch_(std::move(batch)),
      request_(std::get<CommitRequest>(batch_->requests[0])),
      trace_(*batch_, executor, response_) {}

bool OnePhaseCommit::find_parts(ReplicaContext& anchor) {
  const auto add = [&](RangeId range, const CommitRows& rows) {
    std::shared_ptr<Leaseholder> holder = anchor.leaseholder_of(range);
    // A sender that has learned of a merge halfway may name a range twice.
    if (holder == nullptr || std::ranges::count(parts_, holder, &Part::holder) > 0) return false;
    CommitParts* const of_range = &holder->parts();
    parts_.push_back({std::move(holder), of_range, &rows});
    written_ += parts_.back().is_written() ? 1 : 0;
    return true;
  };
  parts_.reserve(request_.others.size() + 1);
  return add(anchor.descriptor().id, request_) &&
         std::ranges::all_of(request_.others,
                             [&](const CommitPart& part) { return add(part.range, part); });
}

bool OnePhaseCommit::is_open() const {
  if (!is_colocated()) return !parts_[0].lease().closed;
  return std::ranges::all_of(parts_, [](const Part& part) { return part.range->open(); });
}

void OnePhaseCommit::fail(Status error) {
  response_.outcome = Outcome::kError;
  response_.error = std::move(error);
  response_.responses.clear();
}

void OnePhaseCommit::redirect(NodeId leaseholder) {
  if (is_colocated()) return decline();
  response_.outcome = Outcome::kNotLeaseholder;
  response_.leaseholder = leaseholder;
  response_.responses.clear();
}

void OnePhaseCommit::decline() {
  MARK_IF(is_colocated(), "range: a colocated commit is declined");
  response_.outcome = Outcome::kRangeMismatch;
  response_.responses.clear();
}

// What Admission asks of a batch, except for its latches and for room in the store.
bool OnePhaseCommit::needs_no_admission() {
  const TxnHeader& txn = batch_->txn;
  if (!std::ranges::all_of(parts_, [](const Part& part) { return part.range->open(); }))
    return false;
  ReplicaContext& anchor = parts_[0].lease().context;
  if (!txn.id || !txn.read_ts || request_.writes.empty() ||
      !anchor.descriptor().span.contains(txn.anchor))
    return false;
  size_t keys = 0, bytes = 0;
  for (const Part& part : parts_) {
    keys += part.rows->writes.size() + part.rows->refresh.size() + part.rows->locked_reads.size();
    if (keys > kStraightKeysMax) return false;
    for (const RowWrite& w : part.rows->writes) bytes += w.key.size() + w.value.size();
  }
  if (bytes > kStraightBytesMax) return false;
  if (!anchor.clock().update(std::max(batch_->now, txn.read_ts)).ok()) return false;
  for (Part& part : parts_) {
    Lease& lease = part.lease();
    const LeaseView view = lease.context.lease(txn.read_ts);
    if (!view.held || !lease.reservations.empty() ||
        !lies_in(*part.rows, lease.context.descriptor().span))
      return false;
    part.term = view.term;
  }
  const storage::Prefetcher* cold = anchor.engine().prefetcher_if_cold();
  return cold == nullptr || cold_rows(*cold, *batch_).empty();
}

OnePhaseCommit::Evaluations OnePhaseCommit::begin(storage::ReadView& view, Timestamp read_ts) {
  Evaluations evals;
  evals.reserve(parts_.size());
  for (Part& part : parts_) {
    Evaluation& e = evals.emplace_back(part.range->evaluation(batch_->txn));
    e.view = &view;
    e.read_ts = read_ts;
  }
  return evals;
}

// Latches are released only while no session reactor holds the store lock. So whatever is looked up
// before the ranges are locked is still true if the latches are then found free (safety:
// note-then-look).
Evaluated OnePhaseCommit::try_evaluate() {
  CHECK(runtime::may_read_store());
  if (!needs_no_admission()) return Evaluated::kBlocked;
  EarlyLookups view(parts_[0].lease().context.engine().view_now());
  // Other rows were mostly read under a lock, which remembers their newest version.
  for (const Part& part : parts_) {
    for (const RowWrite& w : part.rows->writes)
      if (!w.base) view.look_up(w.key);
  }
  Evaluations evals = begin(view, batch_->txn.read_ts);
  CommitResponse earlier;
  bool answered = false;
  if (consult_record(evals[0], request_, earlier, &answered) != Verdict::kDone || answered)
    return Evaluated::kBlocked;
  const Evaluated evaluated = latch_and_check(evals);
  if (evaluated == Evaluated::kWrites) return encode(evals);
  // The store reactor keeps the reservations of a commit that is told to come back, and notes damage.
  const bool is_final =
      response_.outcome == Outcome::kError && response_.error.code() != StatusCode::kCorruption;
  return is_final ? Evaluated::kAnswered : Evaluated::kBlocked;
}

Evaluated OnePhaseCommit::latch_and_check(Evaluations& evals) {
  constexpr size_t kUsualParts = 8;
  const TxnHeader& txn = batch_->txn;
  absl::InlinedVector<std::vector<Latch>, kUsualParts> latches;
  absl::InlinedVector<std::pair<RangeId, Mutex*>, kUsualParts> mutexes;
  for (const Part& part : parts_) {
    latches.push_back(latches_of_part(*part.rows, txn, request_.commit_ts));
    mutexes.emplace_back(part.lease().context.descriptor().id, &part.lease().mutex);
  }
  const bool follows = follows_commits(*batch_);
  std::ranges::sort(mutexes);  // safety: lock-order
  absl::InlinedVector<runtime::RangeHold, kUsualParts> holds;
  if (evals[0].planted.has<"range_unlocked">()) mutexes.clear();
  for (const auto& [range, mutex] : mutexes) holds.emplace_back(mutex);

  bool granted = true;
  for (size_t i = 0; i < parts_.size() && granted; ++i) {
    Part& part = parts_[i];
    part.guard =
        part.lease().latches.enqueue(std::move(latches[i]), txn.id, txn.coordinator, follows);
    granted = part.guard.granted() || evals[0].planted.has<"straight_past_latches">();
  }
  MARK_IF(!granted, "range: a latch sends a commit to the store reactor");
  const Evaluated evaluated = granted ? check(evals) : Evaluated::kBlocked;
  if (evaluated == Evaluated::kWrites) return evaluated;
  for (Part& part : parts_) part.guard.release();
  return evaluated;
}

Evaluated OnePhaseCommit::evaluate(Timestamp read_ts) {
  Lease& anchor = parts_[0].lease();
  Evaluations evals = begin(anchor.context.engine().view_now(), read_ts);
  Evaluated evaluated = consult_and_check(evals);
  if (evaluated == Evaluated::kWrites) evaluated = encode(evals);
  if (evaluated == Evaluated::kWrites) return evaluated;
  for (Part& part : parts_) part.guard.release();
  return evaluated;
}

Evaluated OnePhaseCommit::consult_and_check(Evaluations& evals) {
  Evaluation& anchor = evals[0];
  for (const Part& part : parts_) CHECK_RULE("all-parts", anchor.planted, part.guard.granted());
  if (!is_open()) {
    decline();
    return Evaluated::kAnswered;
  }
  Status fit = parts_[0].range->health();
  if (fit.ok()) fit = parts_[0].lease().refresh_runs(*anchor.view);
  if (fit.ok() && (!batch_->txn.id || request_.writes.empty()))
    fit = internal_error("a commit needs a transaction, and a write in the range of its anchor");
  if (!fit.ok()) return refuse(anchor, anchor.fail(std::move(fit)));
  CommitResponse earlier;
  bool answered = false;
  if (Verdict v = consult_record(anchor, request_, earlier, &answered); v != Verdict::kDone)
    return refuse(anchor, v);
  if (!answered) return check(evals);
  response_.responses.emplace_back(earlier);
  unlock();
  return Evaluated::kAnswered;
}

// Under the latches, and under the locks of all ranges.
Evaluated OnePhaseCommit::check(Evaluations& evals) {
  ts_ = evals[0].read_ts;
  for (size_t i = 0; i < parts_.size(); ++i) {
    if (Verdict v = check_rows(evals[i], *parts_[i].rows, &ts_); v != Verdict::kDone)
      return refuse(evals[i], v);
  }
  if (Verdict v = check_bounds(evals[0], request_, ts_); v != Verdict::kDone)
    return refuse(evals[0], v);
  if (evals[0].need) {
    response_.outcome = Outcome::kNeedTimestamp;
    response_.need = evals[0].need;
    return Evaluated::kAnswered;
  }
  for (size_t i = 0; i < parts_.size(); ++i) {
    if (i > 0 && evals[i].planted.has<"parts_unproved">()) break;
    if (Verdict v = prove_reads(evals[i], *parts_[i].rows, ts_); v != Verdict::kDone)
      return refuse(evals[i], v);
  }
  evals[0].context.clock().forward(ts_);
  for (size_t i = 0; i < parts_.size(); ++i) {
    Part& part = parts_[i];
    note_rows(evals[i], *part.rows, ts_);
    // Of a part without writes, the timestamp cache holds all that was proved.
    if (part.is_written())
      part.lease().latches.raise(part.guard, ts_);
    else
      part.guard.release_and_keep_memory();
  }
  return Evaluated::kWrites;
}

// Of several ranges, a staged commit knows which one to wait in, and whose replica is damaged.
Evaluated OnePhaseCommit::refuse(Evaluation& e, Verdict verdict) {
  const bool is_blocked = verdict == Verdict::kBlocked;
  if (is_colocated() && (is_blocked || e.error.code() == StatusCode::kCorruption)) {
    decline();
  } else if (is_blocked) {
    blocked_ = std::make_unique<Blocked>(std::move(e.blocked));
    return Evaluated::kBlocked;
  } else {
    fail(std::move(e.error));
    if (!e.conflict.empty()) report_conflict(*batch_, e, response_);
  }
  return Evaluated::kAnswered;
}

// The commit of a session reactor is too small to fail here.
Evaluated OnePhaseCommit::encode(Evaluations& evals) {
  for (size_t i = 0; i < parts_.size(); ++i) {
    Part& part = parts_[i];
    if (!part.is_written()) continue;
    write_rows(evals[i], *part.rows, ts_);
    if (i == 0) write_commit_record(evals[0], request_, ts_);
    if (Status size = check_command_size(evals[i].writes); !size.ok())
      return refuse(evals[i], evals[i].fail(std::move(size)));
    part.writes = std::move(evals[i].writes);
    if (written_ == 1) continue;
    absl::InlinedVector<OtherPart, 16> others;
    for (const Part& other : parts_) {
      if (&other != &part && other.is_written())
        others.push_back({other.lease().context.descriptor().span.start, other.term});
    }
    const BytesView anchor = i == 0 ? BytesView(batch_->txn.anchor) : BytesView();
    part.record = encode_part_body(anchor, part.rows->writes, others);
  }
  spent_record_ = std::move(evals[0].effects.spent_record);
  response_.responses.emplace_back(CommitResponse{ts_});
  response_.proposals = static_cast<uint32_t>(written_);
  return Evaluated::kWrites;
}

void OnePhaseCommit::stamp_parts() {
  for (Part& part : parts_)
    if (part.is_written()) part.traced = trace_.proposes(part.lease().context);
  if (written_ == 1) return;
  const Timestamp stamp = parts_[0].lease().context.clock().now();
  const Bytes head = encode_part_head(batch_->txn.id, ts_, stamp);
  for (Part& part : parts_) {
    if (!part.is_written()) continue;
    part.record.insert(0, head);
    part.record_key = part.range->take_record_key(stamp);
    write_part_record(part.lease().context.descriptor().id, part.term, stamp, part.record_key,
                      part.record, part.writes);
  }
}

// A commit that does not get into the log goes to the next leaseholder, and needs its locks there.
void OnePhaseCommit::proposed(Logged logged) {
  proposed_ = true;
  ends_locks_ = logged != Logged::kAfterAWait;
  for (Part& part : parts_) {
    part.holder->count(*batch_);
    if (ends_locks_) part.lease().state.ending.push_back(batch_->txn.id);
    if (part.is_written()) part.guard.keep_if_dropped();  // safety: write-ends
  }
  Lease& lease = parts_[0].lease();
  released_early_ = logged == Logged::kNow && wants_early_release(lease, *batch_);
  if (released_early_) release_early(lease, batch_, parts_[0].guard, ts_);
}

void OnePhaseCommit::unlock() {
  for (Part& part : parts_) part.lease().state.unlock(batch_->txn.id);
}

// The replica of a lease that is closed may be gone by now.
void OnePhaseCommit::finish() {
  for (Part& part : parts_)
    if (ends_locks_) part.lease().state.remove_ending(batch_->txn.id);
  if (!proposed_)
    finish_unwritten(unavailable("lease was lost"));
  else if (std::ranges::all_of(parts_, [](const Part& part) { return part.applied.ok(); }))
    finish_applied();
  else
    finish_failed();
  trace_.served();
  for (Part& part : parts_) {
    part.guard.release_and_keep_memory();
    part.holder.reset();
  }
}

void OnePhaseCommit::spend_records() {
  for (Part& part : parts_)
    if (!part.record_key.empty()) part.range->spend(std::exchange(part.record_key, {}));
}

void OnePhaseCommit::finish_unwritten(Status reason) {
  spend_records();
  Lease& lease = parts_[0].lease();
  if (is_colocated() || lease.closed) return redirect(lease.successor);
  const LeaseView view = lease.context.lease(ts_);
  if (!view.held) return redirect(view.leaseholder_hint);
  fail(std::move(reason));
}

void OnePhaseCommit::finish_applied() {
  MARK_IF(written_ > 1, "range: a colocated commit writes several ranges");
  RangeState& anchor = parts_[0].lease().state;
  if (released_early_) anchor.proposed.remove(*batch_);
  if (!spent_record_.empty()) anchor.spent_records.push_back(std::move(spent_record_));
  spend_records();
  unlock();
}

void OnePhaseCommit::finish_failed() {
  const Status failure =
      std::ranges::find_if(parts_, [](const Part& part) { return !part.applied.ok(); })->applied;
  if (written_ == 1 && failure.code() == StatusCode::kUnavailable) {
    MARK("range: a queued commit is lost with its lease");
    if (released_early_) parts_[0].lease().state.proposed.remove(*batch_);
    return finish_unwritten(failure);
  }
  MARK("range: a queued commit of unknown fate");
  for (Part& part : parts_) {
    if (!part.is_written()) continue;
    // A range whose own entry is not confirmed has lost its lease. Its latches stay.
    Latches::Guard kept = std::move(part.guard);
    if (!part.applied.ok()) continue;
    PartRecord record;
    CHECK(decode(part.record, record).ok());
    part.range->decide(std::move(part.record_key), std::move(record), std::move(kept));
  }
  fail(ambiguous("a commit may have happened: " + failure.message()));
}

}  // namespace quorate::range
