#include "range/eval/latch_plan.h"

#include <algorithm>

#include "range/eval/arrivals.h"
#include "range/guess.h"

namespace quorate::range {

namespace {

constexpr auto kRows = LatchSpace::kRows;
constexpr auto kRecords = LatchSpace::kRecords;
constexpr auto kRead = LatchMode::kRead;
constexpr auto kWrite = LatchMode::kWrite;

const RowWrite kNoChange = [] {
  RowWrite write;
  write.changed = 0;
  return write;
}();

// Locking reads look at the newest version, whatever its timestamp.
Timestamp looks_at(LockMode lock, Timestamp read_ts) {
  return lock == LockMode::kNone ? read_ts : Timestamp::max();
}

struct Plan {
  const TxnHeader& txn;
  Timestamp read_ts;
  const KeySpan& range;
  std::vector<Latch>& out;

  void read(const KeySpan& span, Timestamp ts) {
    if (is_point(span))
      out.push_back(Latch::key(kRows, kRead, span.start, ts));
    else
      out.push_back(Latch::span(kRows, kRead, span, ts));
  }
  void prove(const ReadSpan& proved, Timestamp ts) {
    read(proved.span, ts);
    out.back().arrivals = arrivals_of(proved);
  }
  void write(BytesView key, const RowWrite& what, Timestamp ts) {
    out.emplace_back(Latch::key(kRows, kWrite, key, ts)).write = &what;
  }
  void record(BytesView anchor, const TxnId& id) {
    out.push_back(Latch::key(kRecords, kWrite, txn_record_key(anchor, id), Timestamp()));
  }

  void operator()(const GetRequest& r) {
    for (const Bytes& key : r.keys)
      out.push_back(Latch::key(kRows, kRead, key, looks_at(r.lock, read_ts)));
  }
  void operator()(const ScanRequest& r) { read(r.span, looks_at(r.lock, read_ts)); }
  void operator()(const RefreshRequest& r) {
    for (const ReadSpan& s : r.reads) prove(s, r.to);
  }
  void operator()(const CloseRequest& r) { read(clip(r.span, range), read_ts); }
  void operator()(const ChangesRequest& r) { read(clip(r.span, range), read_ts); }
  // For a commit at a timestamp between the two.
  void rows(const CommitRows& r, Timestamp least, Timestamp most) {
    out.reserve(out.size() + r.writes.size() + r.locked_reads.size() + r.refresh.size() + 1);
    for (const RowWrite& w : r.writes) write(w.key, w, least);
    for (const Bytes& key : r.locked_reads) write(key, kNoChange, least);
    for (const ReadSpan& s : r.refresh) prove(s, most);
  }
  void operator()(const CommitRequest& r) {
    const bool staged = r.kind != CommitKind::kOnePhase;
    const Timestamp ts = staged ? r.commit_ts : read_ts;
    rows(r, ts, r.commit_ts);
    for (const RunRef& run : r.runs)
      out.push_back(Latch::span(kRows, kWrite, {run.first, key_successor(run.last)}, ts));
    if (r.kind != CommitKind::kStage) record(txn.anchor, txn.id);
  }
  // A reader of any time may have met the intent: it waits until the intent is gone.
  void intents(const std::vector<Bytes>& keys) {
    for (const Bytes& key : keys) out.push_back(Latch::key(kRows, kWrite, key, Timestamp()));
  }

  void operator()(const EndTxnRequest& r) {
    record(txn.anchor, txn.id);
    intents(r.resolve);
  }
  void operator()(const ResolveRequest& r) {
    intents(r.keys);
    if (r.remove_record) record(r.anchor, r.txn);
  }
  // Reads see nothing of a run that is laid.
  void operator()(const LayRunRequest& r) {
    out.push_back(Latch::span(kRows, kWrite, {r.first, key_successor(r.last)}, Timestamp::max()));
  }
  void operator()(const ResolveRunsRequest& r) {
    out.push_back(Latch::span(kRows, kWrite, clip(r.span, range), r.commit_ts));
  }
  void operator()(const ClearRequest& r) {
    out.push_back(Latch::span(kRows, kWrite, clip(r.span, range), Timestamp()));
  }
  void operator()(const KeepPendingRequest&) { record(txn.anchor, txn.id); }
  void operator()(const PushRequest& r) { record(r.anchor, r.txn); }
  void operator()(const QueryIntentRequest& r) {
    out.push_back(Latch::key(kRows, kRead, r.key, Timestamp::max()));
  }
  void operator()(const QueryPartRequest&) {}
  void operator()(const UnlockRequest&) {}
  void operator()(const HeartbeatRequest&) {}
  void operator()(const SplitRequest&) { everything(); }
  void operator()(const MergeRequest& r) {
    if (r.latches_range()) everything();
  }
  // Nothing may be in flight when the range is cut or joined.
  void everything() {
    out.push_back(Latch::span(kRows, kWrite, range, Timestamp()));
    out.push_back(Latch::span(kRecords, kWrite, KeySpan::all(), Timestamp()));
  }
  void operator()(const TransferLeaseRequest&) {}
  void operator()(const GcRequest&) {
    out.push_back(Latch::span(kRecords, kWrite, KeySpan::all(), Timestamp()));
  }
};

struct FreeToEvaluate {
  const Latches& latches;
  Timestamp read_ts;

  bool free(const KeySpan& span, Timestamp ts) const {
    return latches.free_to_read(kRows, span, ts);
  }
  bool operator()(const GetRequest& r) const {
    return std::all_of(r.keys.begin(), r.keys.end(), [&](const Bytes& key) {
      return latches.free_to_read(kRows, BytesView(key), looks_at(r.lock, read_ts));
    });
  }
  bool operator()(const ScanRequest& r) const { return free(r.span, looks_at(r.lock, read_ts)); }
  bool operator()(const CloseRequest& r) const { return free(r.span, read_ts); }
  bool operator()(const ChangesRequest& r) const { return free(r.span, read_ts); }
  bool operator()(const RefreshRequest& r) const {
    return std::ranges::all_of(r.reads, [&](const ReadSpan& s) {
      return latches.free_to_read(kRows, s.span, r.to, arrivals_of(s));
    });
  }
  bool operator()(const QueryIntentRequest& r) const {
    return latches.free_to_read(kRows, BytesView(r.key), Timestamp::max());
  }
  bool operator()(const UnlockRequest&) const { return true; }
  bool operator()(const HeartbeatRequest&) const { return true; }
  bool operator()(const QueryPartRequest&) const { return true; }
  template <class Writes>
  bool operator()(const Writes&) const {
    UNREACHABLE("write request in a read-only batch");
  }
};

struct LiesIn {
  const KeySpan& span;
  const TxnHeader& txn;

  bool keys(const std::vector<Bytes>& keys) const {
    return std::all_of(keys.begin(), keys.end(), [&](const Bytes& k) { return span.contains(k); });
  }
  bool reads(const std::vector<ReadSpan>& reads) const {
    return std::all_of(reads.begin(), reads.end(),
                       [&](const ReadSpan& r) { return span.contains(r.span); });
  }
  bool run_inside(const Bytes& first, const Bytes& last) const {
    return span.contains(first) && span.contains(last) && first <= last;
  }
  bool operator()(const GetRequest& r) const { return keys(r.keys); }
  bool operator()(const ScanRequest& r) const { return span.contains(r.span); }
  bool operator()(const LayRunRequest& r) const { return run_inside(r.first, r.last); }
  // Its sender takes the answer for the whole span, and then lets the transaction's record go. Runs
  // in a half that was split off would count as aborted (safety: flushed-writes).
  bool operator()(const ResolveRunsRequest& r) const { return span.contains(r.span); }
  // Whatever of the span lies here; the answer tells where the rest begins.
  bool operator()(const ClearRequest& r) const { return span.overlaps(r.span); }
  bool operator()(const CloseRequest& r) const { return span.overlaps(r.span); }
  bool operator()(const ChangesRequest& r) const { return span.contains(r.span.start); }
  bool operator()(const KeepPendingRequest&) const { return span.contains(txn.anchor); }
  bool operator()(const RefreshRequest& r) const {
    return reads(r.reads) &&
           std::ranges::all_of(r.locks, [&](const HeldLock& l) { return span.contains(l.key); });
  }
  bool rows(const CommitRows& r) const {
    return std::all_of(r.writes.begin(), r.writes.end(),
                       [&](const RowWrite& w) { return span.contains(w.key); }) &&
           keys(r.locked_reads) && reads(r.refresh);
  }
  bool operator()(const QueryPartRequest& r) const { return span.contains(r.range_start); }
  bool operator()(const MergeRequest& r) const {
    return r.step == MergeStep::kPass ? span.contains(r.key) : span.start == r.key;
  }
  bool operator()(const CommitRequest& r) const {
    return rows(r) &&
           std::all_of(r.runs.begin(), r.runs.end(),
                       [&](const RunRef& run) { return run_inside(run.first, run.last); }) &&
           (r.kind == CommitKind::kStage || span.contains(txn.anchor));
  }
  bool operator()(const EndTxnRequest& r) const {
    return span.contains(txn.anchor) && keys(r.resolve);
  }
  bool operator()(const ResolveRequest& r) const {
    return keys(r.keys) && (!r.remove_record || span.contains(r.anchor));
  }
  bool operator()(const PushRequest& r) const { return span.contains(r.anchor); }
  bool operator()(const QueryIntentRequest& r) const { return span.contains(r.key); }
  bool operator()(const UnlockRequest& r) const {
    return !r.only ||
           std::ranges::all_of(r.only->spans, [&](const KeySpan& s) { return span.contains(s); });
  }
  bool operator()(const HeartbeatRequest& r) const { return span.contains(r.anchor); }
  bool operator()(const SplitRequest& r) const { return r.at.empty() || span.contains(r.at); }
  bool operator()(const TransferLeaseRequest&) const { return true; }
  bool operator()(const GcRequest&) const { return true; }
};

}  // namespace

bool may_write(const BatchRequest& batch) {
  return std::any_of(batch.requests.begin(), batch.requests.end(), [](const Request& r) {
    return std::holds_alternative<CommitRequest>(r) || std::holds_alternative<EndTxnRequest>(r) ||
           std::holds_alternative<ResolveRequest>(r) || std::holds_alternative<PushRequest>(r) ||
           std::holds_alternative<SplitRequest>(r) || std::holds_alternative<MergeRequest>(r) ||
           std::holds_alternative<TransferLeaseRequest>(r) ||
           std::holds_alternative<GcRequest>(r) || std::holds_alternative<LayRunRequest>(r) ||
           std::holds_alternative<ResolveRunsRequest>(r) ||
           std::holds_alternative<KeepPendingRequest>(r) || std::holds_alternative<ClearRequest>(r);
  });
}

std::vector<Latch> latches_of(const BatchRequest& batch, Timestamp read_ts, const KeySpan& range) {
  std::vector<Latch> out;
  for (const Request& r : batch.requests) std::visit(Plan{batch.txn, read_ts, range, out}, r);
  return out;
}

std::vector<Latch> latches_of_part(const CommitRows& rows, const TxnHeader& txn, Timestamp most) {
  std::vector<Latch> out;
  Plan plan{txn, txn.read_ts, KeySpan::all(), out};
  plan.rows(rows, txn.read_ts, most);
  // At the anchor it guards the record. In all ranges it keeps garbage collection away.
  if (!rows.writes.empty()) plan.record(txn.anchor, txn.id);
  return out;
}

bool lies_in(const CommitRows& rows, const KeySpan& span) {
  return LiesIn{span, TxnHeader()}.rows(rows);
}

bool free_to_evaluate(const Latches& latches, const BatchRequest& batch, Timestamp read_ts) {
  if (latches.empty()) return true;
  return std::all_of(batch.requests.begin(), batch.requests.end(), [&](const Request& r) {
    return std::visit(FreeToEvaluate{latches, read_ts}, r);
  });
}

const CommitRequest* plain_commit_of(const BatchRequest& batch) {
  const auto* commit = std::get_if<CommitRequest>(&batch.requests[0]);
  const bool plain = commit != nullptr && batch.requests.size() == 1 &&
                     commit->kind == CommitKind::kOnePhase && commit->others.empty() &&
                     commit->refresh.empty() && commit->locked_reads.empty();
  return plain ? commit : nullptr;
}

// Only these two look at RangeState::proposed: a get that asks for it, and the check of a guess.
bool follows_commits(const BatchRequest& batch) {
  if (const CommitRequest* commit = plain_commit_of(batch))
    return std::ranges::all_of(commit->writes,
                               [](const RowWrite& w) { return w.guess > kGuessOfFreeKey; });
  const auto* get = std::get_if<GetRequest>(&batch.requests[0]);
  return get != nullptr && get->follows && batch.requests.size() == 1;
}

bool lies_in(const BatchRequest& batch, const KeySpan& span) {
  return std::all_of(batch.requests.begin(), batch.requests.end(),
                     [&](const Request& r) { return std::visit(LiesIn{span, batch.txn}, r); });
}

}  // namespace quorate::range
