// The steps of a one-phase commit in one range (range/serve/one_phase_commit.h).
//
//     record? ── committed: the answer it had (safety: commit-once)
//        │ none
//     checks: space, locks, bases ──► the least timestamp that is allowed
//        │                              above what is proved elsewhere: kNeedTimestamp
//     reads of this range unchanged up to it?   no: 40001
//        │
//     versions + record in one write batch
#include "base/limits.h"
#include "base/mark.h"
#include "range/check_rule.h"
#include "range/eval/commit_checks.h"

namespace quorate::range {

Verdict consult_record(Evaluation& e, const CommitRequest& request, CommitResponse& out,
                       bool* answered) {
  *answered = false;
  auto found = load_record(*e.view, e.txn.anchor, e.txn.id);
  if (!found.ok()) return e.fail(found.status());
  if (!*found) {
    if (records_may_be_gone(e, request.attempt, request.earliest_attempt()))
      return e.fail(attempt_too_old());
    return Verdict::kDone;
  }
  const TxnRecord& record = **found;
  switch (record.status) {
    case TxnStatus::kCommitted:
      if (e.planted.has<"commit_twice">()) return Verdict::kDone;
      MARK("range: a commit is sent again");
      out.commit_ts = record.commit_ts;
      e.effects.unlocked.push_back(e.txn.id);
      *answered = true;
      return Verdict::kDone;
    case TxnStatus::kAborted:
      MARK("range: a commit finds itself aborted");
      if (records_may_be_gone(e, request.attempt, request.earliest_attempt()))
        return e.fail(attempt_too_old());
      return e.fail(aborted_by_others());
    case TxnStatus::kStaging:
    case TxnStatus::kPending:
    case TxnStatus::kUnknown:
      return e.fail(
          internal_error("one-phase commit found a staging record of its own transaction"));
  }
  UNREACHABLE("transaction status");
}

Verdict check_rows(Evaluation& e, const CommitRows& rows, Timestamp* lowest) {
  if (Status s = check_limits(e, rows); !s.ok()) return e.fail(std::move(s));
  lowest->forward(raise_perhaps(e, rows));
  for (const RowWrite& w : rows.writes) {
    if (Verdict v = check_write(e, w, lowest); v != Verdict::kDone) return v;
  }
  for (size_t i = 0; i < rows.locked_reads.size(); ++i) {
    const Verdict v = check_locked_read(e, rows.locked_reads[i], rows.read_locked_at(i), lowest);
    if (v != Verdict::kDone) return v;
  }
  return Verdict::kDone;
}

Verdict check_bounds(Evaluation& e, const CommitRequest& request, Timestamp ts) {
  if (ts > request.deadline) {
    MARK("range: a commit beyond its view of the schema");
    return e.fail(aborted("could not serialize access: a table definition changed concurrently"));
  }
  if (ts > request.commit_ts && !e.planted.has<"commit_above_proof">()) {
    MARK("range: a commit above what is proved elsewhere");
    e.need.forward(ts);
  }
  return Verdict::kDone;
}

Verdict prove_reads(Evaluation& e, const CommitRows& rows, Timestamp ts) {
  std::optional<Bytes> conflict;
  Progress progress;
  const Verdict v = prove_unchanged(e, rows.refresh, ts, progress, &conflict);
  if (v != Verdict::kDone || !conflict) return v;
  MARK("range: what a commit has read has changed");
  return e.fail_at(*conflict, read_changed(*conflict));
}

void note_rows(Evaluation& e, const CommitRows& rows, Timestamp ts) {
  CHECK_RULE("refresh", e.planted, ts >= e.read_ts);
  CHECK_RULE("gc-threshold", e.planted, rows.writes.empty() || ts > e.context.gc_threshold());
  keep_locked_reads(e, rows.locked_reads, ts);
  for (const RowWrite& w : rows.writes)
    e.state.recent.add(w.key, ts, w.deleted ? kAllColumns : w.changed, e.txn.id, e.txn.coordinator);
}

void write_rows(Evaluation& e, const CommitRows& rows, Timestamp ts) {
  constexpr size_t kBesideRowBytes = 16, kRecordBytes = 64;
  size_t bytes = e.txn.anchor.size() + kRecordBytes;
  for (const RowWrite& w : rows.writes) bytes += w.key.size() + w.value.size() + kBesideRowBytes;
  e.writes.reserve_more(bytes);
  for (const RowWrite& w : rows.writes) e.write_version(w.key, {ts, w.deleted, w.value});
}

void write_commit_record(Evaluation& e, const CommitRequest& request, Timestamp ts) {
  TxnRecord record;
  record.status = TxnStatus::kCommitted;
  record.commit_ts = ts;
  record.attempt = request.attempt;
  record.heartbeat = ts;
  Bytes key = txn_record_key(e.txn.anchor, e.txn.id);
  e.writes.put(storage::Keyspace::kTxnRecord, key, encode(record));
  if (request.only_copy || e.planted.has<"spend_every_record">())
    e.effects.spent_record = std::move(key);
}

Status check_command_size(const storage::WriteBatch& writes) {
  constexpr size_t kBesideRowBytes = 1u << 20;
  constexpr size_t kCommandBytesMax = limits::kValueBytesMax + kBesideRowBytes;
  if (writes.bytes().size() <= kCommandBytesMax) return Status();
  return resource_exhausted("a commit to one range exceeds " + std::to_string(kCommandBytesMax) +
                            " bytes");
}

// They need no latch: only garbage collection touches them, which removes them too.
void remove_spent_records(const RangeState& state, const KeySpan& range, storage::WriteBatch& out) {
  for (const Bytes& key : state.spent_records) {
    MARK("range: a commit removes a spent record");
    if (range.contains(key))  // else it was split off
      out.remove(storage::Keyspace::kTxnRecord, key);
  }
  for (const Bytes& key : state.spent_parts) out.remove(storage::Keyspace::kRange, key);
}

}  // namespace quorate::range
