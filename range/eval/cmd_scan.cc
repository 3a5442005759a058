// Reads of the rows of a span, in either direction, in steps.
//
// Each step reads from one storage view: it looks for intents first, reads up to the nearest one
// that it must wait for, and stops there. Before a step lets others run, the whole rest of the span
// stands in the timestamp cache, so that no write can land there at or below the read timestamp
// behind its back (safety: scan-yield; that is what read latches on the rest would do, for longer).
//
// So the rows of the rest can no longer change, and a large scan reads them on a helper thread. Its
// next evaluation, for which the lease is checked again, takes up what the helper has found (safety:
// detached-scan).
#include <algorithm>

#include "base/limits.h"
#include "base/mark.h"
#include "range/eval/runs.h"
#include "range/eval/scan_output.h"
#include "runtime/offer_core.h"
#include "runtime/sync.h"
#include "storage/row_weight.h"

namespace quorate::range {

namespace {

// A scan that finds no free helper waits so long, so often, and then answers with what it has.
constexpr runtime::Duration kHelperWait = std::chrono::milliseconds(50);
constexpr size_t kHelperWaitsMax = 20;
// A helper offers its core to other threads after so many rows, which take it less than 0.1 ms.
constexpr size_t kHelperTurnRows = 1024;

struct Scan {
  Evaluation& e;
  const ScanRequest& request;
  ScanResponse& out;
  Progress& progress;
  ScanOutput& output;
  KeySpan step;                // what this step reads
  std::optional<Intent> wall;  // what it must stop at
  Bytes wall_key;

  bool locking() const { return request.lock != LockMode::kNone; }
  Verdict give(BytesView key, BytesView value, Timestamp ts) {
    Status added = output.add({key, value, ts});
    return added.ok() ? Verdict::kDone : e.fail(std::move(added));
  }
  // Everything before `key` (in the scan's direction) has been read.
  KeySpan rest_from(BytesView key) const {
    KeySpan rest = progress.rest;
    if (request.reverse)
      rest.end = key_successor(key);
    else
      rest.start = Bytes(key);
    return rest;
  }
  KeySpan covered(const KeySpan& rest) const {
    KeySpan done = progress.rest;
    if (request.reverse)
      done.start = rest.end;
    else
      done.end = rest.start;
    return done;
  }
};

// The nearest intent that the scan must wait for. Locking scans let the lock table know of all.
Status find_wall(Scan& s) {
  s.step = s.progress.rest;
  if (!s.e.look_for_intents()) return Status();
  auto it = s.e.view->plains(storage::Keyspace::kIntent, s.progress.rest);
  for (; it->valid(); it->next()) {
    ASSIGN_OR_RETURN(Intent intent, parse_intent(it->value()));
    if (intent.txn == s.e.txn.id) continue;
    if (s.locking())
      s.e.state.locks.add_staged(it->key(), intent.header());
    else if (intent.lock_only)
      continue;  // changes nothing that a reader sees
    // A row that somebody has locked by an intent is locked: SKIP LOCKED passes it over.
    if (intent.ts > s.e.uncertainty || (s.locking() && s.request.wait == WaitPolicy::kSkipLocked))
      continue;
    s.wall = std::move(intent);
    s.wall_key = Bytes(it->key());
    if (!s.request.reverse) break;
  }
  RETURN_IF_ERROR(it->status());
  if (!s.wall) return Status();
  if (s.request.reverse) {
    MARK("range: a reverse scan meets an intent");
    s.step.start = key_successor(s.wall_key);
  } else
    s.step.end = s.wall_key;
  return Status();
}

// kDone: taken or passed over.
Verdict locked_row(Scan& s, BytesView key) {
  Evaluation& e = s.e;
  if (!e.state.runs.empty()) {
    auto run = foreign_run_row(e, key);
    if (!run.ok()) return e.fail(run.status());
    if (*run != nullptr) e.state.locks.add_staged(key, (*run)->header());
  }
  auto found = e.view->newest(key);
  if (!found.ok()) return e.fail(found.status());
  if (!*found) return Verdict::kDone;
  const storage::Version& newest = **found;
  const bool later = newest.ts > e.read_ts;
  if (newest.deleted && (!later || e.txn.isolation == Isolation::kReadCommitted))
    return Verdict::kDone;
  if (later && e.txn.isolation == Isolation::kRepeatableRead) {
    auto seen = e.view->get(key, e.read_ts);
    if (!seen.ok()) return e.fail(seen.status());
    if (!*seen || (*seen)->deleted) {
      MARK("range: a row to be locked is not in the snapshot");
      return Verdict::kDone;  // not in the snapshot
    }
  }
  bool skipped = false;
  Verdict v = e.lock(key, s.request.lock, s.request.wait, &skipped);
  if (v != Verdict::kDone || skipped) return v;
  if (later && e.txn.isolation == Isolation::kRepeatableRead)
    return e.fail_at(key, concurrent_update(key, newest.deleted));
  if (later && e.txn.isolation == Isolation::kSerializable) e.need.forward(newest.ts);
  return newest.deleted ? Verdict::kDone : s.give(key, newest.value, newest.ts);
}

// Ends this step with `rest` still unread. `all`: the rest counts as read from now on, because the
// scan goes on or is at its end.
void stop_at(Scan& s, KeySpan rest, bool all) {
  const bool nothing_rests_on_it = s.e.txn.isolation == Isolation::kReadCommitted && s.locking();
  if (!nothing_rests_on_it && !s.e.planted.has<"scan_unnoted">()) {
    s.e.remember_read(all ? s.progress.rest : s.covered(rest), s.e.read_ts, s.request.columns);
  }
  s.progress.rest = std::move(rest);
}

Verdict answer_before(Scan& s, KeySpan rest) {
  stop_at(s, rest, false);
  if (s.request.wants_cuts && !s.request.reverse)
    s.out.cuts = s.e.context.engine().cut_keys(rest, s.output.rows_of_piece(), kScanCutsMax);
  s.out.resume = std::move(rest);
  return Verdict::kDone;
}

// Ends a step that has read up to `next`, or else to the end of its span.
Verdict end_step(Scan& s, const std::optional<Bytes>& next) {
  Evaluation& e = s.e;
  if (!next && !s.wall) {
    stop_at(s, KeySpan(), true);
    return Verdict::kDone;
  }
  KeySpan rest = s.rest_from(next ? *next : s.wall_key);
  if (s.output.is_full()) return answer_before(s, std::move(rest));
  stop_at(s, std::move(rest), true);
  if (next) {
    MARK("range: a long scan lets others run");
    return Verdict::kYield;
  }
  if (s.locking() && s.request.wait == WaitPolicy::kNoWait) {
    bool skipped = false;
    if (Verdict v = e.lock(s.wall_key, s.request.lock, s.request.wait, &skipped);
        v != Verdict::kDone)
      return v;
  }
  return e.block_on_intent(s.wall_key, *s.wall);
}

storage::RowIteratorOptions step_options(Scan& s) {
  storage::RowIteratorOptions options;
  options.span = s.step;
  options.ts = s.locking() ? Timestamp::max() : s.e.read_ts;
  options.uncertain_until = s.e.uncertainty;
  options.uncertain = s.locking() ? nullptr : &s.output.uncertain;
  options.reverse = s.request.reverse;
  options.with_deleted = s.locking() || s.request.with_deleted;
  if (s.locking()) options.deleted_after = s.e.read_ts;
  return options;
}

size_t rows_of_step(const Scan& s) {
  return s.e.may_yield ? s.e.context.limits().scan_yield_rows : SIZE_MAX;
}

// For a scan that locks, or that may meet its own runs.
Verdict read_row_by_row(Scan& s) {
  OwnRunsIterator it(s.e, s.e.view->rows(step_options(s)), s.step, s.request.reverse);
  for (size_t rows = 0; it.valid() && !s.output.is_full() && rows < rows_of_step(s); it.next()) {
    rows += storage::row_weight(it.value());
    const Verdict v =
        !s.locking() || it.own() ? s.give(it.key(), it.value(), it.ts()) : locked_row(s, it.key());
    if (v == Verdict::kBlocked) stop_at(s, s.rest_from(it.key()), true);
    if (v != Verdict::kDone) return v;
  }
  if (!it.status().ok()) return s.e.fail(it.status());
  return end_step(s, it.valid() ? std::optional(Bytes(it.key())) : std::nullopt);
}

bool is_for_helper(const Scan& s) {
  const uint64_t rows = s.request.rows_max == 0 ? limits::kScanRowsMax : s.request.rows_max;
  return s.e.may_detach && rows >= s.e.context.limits().detached_scan_rows;
}

// Only after a first step, which has shown that the span is not short.
bool wants_helper(const Scan& s) {
  return is_for_helper(s) && s.progress.scanned != nullptr && !s.output.is_full() &&
         !s.step.empty();
}

ScanOutput::Stop read_in_turns(ScanOutput& output, storage::RowIterator& rows, size_t turn_rows) {
  for (;; runtime::offer_core()) {
    ScanOutput::Stop stop = output.read(rows, turn_rows);
    if (!stop.next || output.is_full()) return stop;
  }
}

Verdict read_on_helper(Scan& s) {
  Progress& progress = s.progress;
  // The wall may be gone when the helper ends, so its key is where the scan goes on.
  std::optional<Bytes> wall_key = s.wall ? std::optional(s.wall_key) : std::nullopt;
  // The only client of a node would give way to nothing but other processes.
  const size_t turn_rows = s.e.context.is_crowded() ? kHelperTurnRows : SIZE_MAX;
  progress.detached = s.e.context.engine().read_detached(
      step_options(s),
      [output = progress.scanned, wall_key, turn_rows](storage::RowIterator& rows) {
        ScanOutput::Stop stop = read_in_turns(*output, rows, turn_rows);
        if (!stop.next) stop.next = wall_key;
        output->detached_stop = std::move(stop);
      });
  progress.awaits_helper = progress.detached == nullptr;
  MARK_IF(progress.detached != nullptr, "range: a scan goes on on a helper thread");
  if (!progress.awaits_helper || ++progress.steps <= kHelperWaitsMax) return Verdict::kYield;
  return answer_before(s, progress.rest);
}

// kYield: the scan goes on in this step.
Verdict take_from_helper(Scan& s) {
  ScanOutput::Stop stop = std::move(*std::exchange(s.output.detached_stop, std::nullopt));
  if (!stop.status.ok()) return s.e.fail(std::move(stop.status));
  if (s.e.planted.has<"detached_uncertainty_lost">()) s.output.uncertain = Timestamp();
  if (!stop.next) return Verdict::kDone;
  if (!s.e.planted.has<"detached_rows_again">()) s.progress.rest = s.rest_from(*stop.next);
  return s.output.is_full() ? answer_before(s, s.progress.rest) : Verdict::kYield;
}

Verdict read_step(Scan& s) {
  Evaluation& e = s.e;
  if (s.output.detached_stop) {
    if (const Verdict v = take_from_helper(s); v != Verdict::kYield) return v;
  }
  if (Status found = find_wall(s); !found.ok()) return e.fail(std::move(found));
  // Others' runs stand in the way only where they are about to be published.
  if (const RunRecord* run = staged_run(e, s.progress.rest, e.uncertainty)) {
    stop_at(s, s.progress.rest, true);
    return block_on_run(e, run->first, *run);
  }
  if (s.locking() || has_own_runs(e, s.step)) return read_row_by_row(s);
  const std::unique_ptr<storage::RowIterator> rows = e.view->rows(step_options(s));
  if (rows->valid() && wants_helper(s)) return read_on_helper(s);
  // A piece is known to be long, so its first step only enters it into the timestamp cache.
  const bool hands_over = s.request.is_piece && e.may_yield && is_for_helper(s);
  ScanOutput::Stop stop = s.output.read(*rows, hands_over ? 1 : rows_of_step(s));
  return stop.status.ok() ? end_step(s, stop.next) : e.fail(std::move(stop.status));
}

}  // namespace

Verdict eval_scan(Evaluation& e, const ScanRequest& request, ScanResponse& out,
                  Progress& progress) {
  std::optional<ScanOutput> first;  // most scans end in their first step
  if (!progress.begun) {
    progress.begun = true;
    progress.rest = request.span;
    out.rows.clear();
    out.resume.reset();
    out.summary.reset();
    out.cuts.clear();
    first.emplace(request, e.context.limits(), e.is_remote(), std::move(out.rows));
    first->refuses_large_rows = e.refuses_large_rows;
  }
  Scan s{e, request, out, progress, first ? *first : *progress.scanned, {}, {}, {}};
  const Verdict verdict = read_step(s);
  if (verdict == Verdict::kDone) {
    e.need.forward(s.output.uncertain);
    s.output.finish(out);
  } else if (first) {
    progress.scanned = std::make_shared<ScanOutput>(std::move(*first));
  }
  return verdict;
}

runtime::Task<Status> await_next_step(ReplicaContext* context, Progress* progress,
                                      runtime::CancelToken token) {
  runtime::Executor& executor = *context->env().executor;
  if (const std::shared_ptr<runtime::Event> done = std::exchange(progress->detached, nullptr)) {
    runtime::Task<Status> reading = done->wait(token);
    co_return co_await reading;
  }
  if (std::exchange(progress->awaits_helper, false)) {
    runtime::Task<void> waiting =
        context->engine().wait_to_detach(token, executor.now() + kHelperWait);
    co_await waiting;
    co_return token.status();
  }
  co_await runtime::yield(executor);
  co_return Status();
}

}  // namespace quorate::range
