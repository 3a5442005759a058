// Proving that reads would give the same answer at a later timestamp (safety: refresh).
//
// The quick proof walks the range's recent commits and knows columns. What they tell of, or where
// they do not reach back far enough every row that has a later version, is read again: the row as
// it stood when it was read is still there (safety: gc-threshold), so the two versions are compared
// in the columns that were used. Another's intent at or below the target is waited for. What is
// proved stands in the timestamp cache afterwards.
#include "base/limits.h"
#include "base/mark.h"
#include "range/check_rule.h"
#include "range/eval/arrivals.h"
#include "range/eval/commit_checks.h"
#include "range/eval/program_runner.h"
#include "range/eval/runs.h"
#include "range/row_view.h"
#include "runtime/fault_points.h"
#include "storage/row_weight.h"

namespace quorate::range {

namespace {

// A read, and others of the same columns in its span, with other tests or at other times. A
// transaction may have thousands, so one walk serves them all. An oldest one has the whole span.
using Rereads = std::span<const ReadSpan>;

Rereads with_rereads(Rereads reads) {
  const ReadSpan& first = reads[0];
  const auto other = std::find_if(reads.begin() + 1, reads.end(), [&](const ReadSpan& read) {
    const bool inside =
        !read.tests.empty() && read.from >= first.from && first.span.contains(read.span);
    return read.columns != first.columns || (!inside && read.span != first.span);
  });
  return {reads.begin(), other};
}

// Rows that one request compares for reads with tests, which expect many changes in their spans.
constexpr size_t kTestedComparesMax = 8192;
// How often one request compares a row again for another read. A commit's proof can't yield.
constexpr size_t kRepeatedComparesMax = 32 * kTestedComparesMax;

// Whether the reader would use each of two versions of a row (safety: scan-filter).
std::pair<bool, bool> are_relevant(const ReadSpan& read, BytesView key,
                                   const std::optional<storage::Version>& before,
                                   const std::optional<storage::Version>& after) {
  const bool was = before && !before->deleted, is = after && !after->deleted;
  if (read.tests.empty()) return {was, is};
  const storage::RowRef both[] = {{key, was ? before->value : BytesView(), {}},
                                  {key, is ? after->value : BytesView(), {}}};
  const Lanes failing = rows_failing(read.tests, both);
  return {was && (failing & lane_bit(0)) == 0, is && (failing & lane_bit(1)) == 0};
}

// Does the row answer the read at `to` as it did at read.from? The latches on the span are held up
// to `to`: nothing is in flight there that the view does not show.
Result<bool> unchanged(Evaluation& e, const ReadSpan& read, Timestamp to, BytesView key) {
  CHECK_RULE("gc-threshold", e.planted, read.from >= e.context.gc_threshold());
  if (e.planted.has<"skip_compare">()) return true;
  if (read.mixed) {
    MARK("range: what was read with different columns can't be compared");
    return false;
  }
  ASSIGN_OR_RETURN(const std::optional<storage::Version> before, e.view->get(key, read.from));
  ASSIGN_OR_RETURN(const std::optional<storage::Version> after, e.view->get(key, to));
  const auto [was, is] = are_relevant(read, key, before, after);
  MARK_IF(!was && !is && !read.tests.empty(), "range: a changed row fails a reader's filter");
  if (!is && !read.tests.empty() && e.planted.has<"filter_forgets_old_row">()) return true;
  if (!is && read.only_arrivals) return true;
  if (!was || !is) return was == is;
  return same_columns(before->value, after->value, used_columns(read.columns), read.stored);
}

// What the recent commits say, as far as the rows themselves bear it out.
Verdict walk_commits(Evaluation& e, const ReadSpan& read, Timestamp to, Progress& progress,
                     std::optional<Bytes>* conflict) {
  Status failure;
  size_t compared = 0;
  const Bytes* last = nullptr;  // a hot row comes again and again
  auto counts = [&](const Bytes& key) {
    if (last != nullptr && *last == key) return false;
    const bool expects_changes = !read.tests.empty() || read.only_arrivals;
    if (expects_changes ? ++progress.rows > kTestedComparesMax
                        : ++compared > e.context.limits().refresh_compares) {
      MARK("range: too many rows to compare");
      return true;
    }
    last = &key;
    Result<bool> same = unchanged(e, read, to, key);
    if (!same.ok()) failure = same.status();
    return !same.ok() || !*same;
  };
  const Bytes* key = e.state.recent.conflict(read, to, e.txn.id, counts);
  if (!failure.ok()) return e.fail(std::move(failure));
  if (key != nullptr) *conflict = *key;
  return Verdict::kDone;
}

// kYield: `progress.rest` is still to be walked. `rows`: those of all walks since the last yield.
Verdict walk_versions(Evaluation& e, Rereads reads, Timestamp from, Timestamp to,
                      Progress& progress, size_t& rows, std::optional<Bytes>* conflict) {
  storage::RowIteratorOptions options;
  options.span = progress.rest;
  options.ts = to;
  options.with_deleted = true;
  auto it = e.view->rows(options);
  for (; it->valid(); it->next()) {
    const bool newer = it->ts() > from && !e.state.recent.wrote(e.txn.id, it->key(), it->ts());
    for (const ReadSpan& read : newer ? reads : Rereads()) {
      if (&read != reads.data() && ++progress.rows > kRepeatedComparesMax) {
        *conflict = Bytes(it->key());
        return Verdict::kDone;
      }
      if (it->ts() <= read.from || !read.span.contains(it->key())) continue;
      ++rows;
      Result<bool> same = unchanged(e, read, to, it->key());
      if (!same.ok()) return e.fail(same.status());
      if (!*same) {
        MARK("range: a proof finds a changed row by its version");
        *conflict = Bytes(it->key());
        return Verdict::kDone;
      }
    }
    rows += storage::row_weight(it->value());
    if (e.may_yield && rows >= e.context.limits().scan_yield_rows) {
      MARK("range: a long proof lets others run");
      progress.rest.start = key_successor(it->key());
      return Verdict::kYield;
    }
  }
  if (!it->status().ok()) return e.fail(it->status());
  return Verdict::kDone;
}

// Workers on one queue would otherwise wait for each other's commits, perhaps in a cycle.
bool ignores_intent(Rereads reads, BytesView key, const Intent& intent) {
  const std::optional<storage::Version> after =
      storage::Version{intent.ts, intent.deleted, intent.value};
  return !reads.empty() && std::ranges::all_of(reads, [&](const ReadSpan& read) {
    return read.only_arrivals && !are_relevant(read, key, std::nullopt, after).second;
  });
}

// `reads`: those of the span that are to be proved, if it is for a proof.
Verdict meet_intents(Evaluation& e, const KeySpan& span, Timestamp to, Rereads reads) {
  if (const RunRecord* run = staged_run(e, span, to)) return block_on_run(e, run->first, *run);
  if (!e.look_for_intents() || e.planted.has<"refresh_past_intents">()) return Verdict::kDone;
  auto it = e.view->plains(storage::Keyspace::kIntent, span);
  for (; it->valid(); it->next()) {
    auto intent = parse_intent(it->value());
    if (!intent.ok()) return e.fail(intent.status());
    if (intent->txn != e.txn.id && !intent->lock_only && intent->ts <= to &&
        !ignores_intent(reads, it->key(), *intent)) {
      MARK("range: a proof waits for an intent");
      return e.block_on_intent(it->key(), *intent);
    }
  }
  if (!it->status().ok()) return e.fail(it->status());
  return Verdict::kDone;
}

// `oldest` is the one of `reads` that has the whole span.
void remember_proof(Evaluation& e, Rereads reads, const ReadSpan& oldest, Timestamp to) {
  if (reads.size() > 1 || arrivals_of(oldest) == nullptr || is_point(oldest.span))
    return e.remember_read(oldest.span, to, oldest.columns);
  const runtime::RangeHold hold(e.reads_mutex);
  e.state.reads.add_arrivals(oldest, to, e.txn.id);
}

Verdict prove_span(Evaluation& e, Rereads reads, Timestamp to, Progress& progress, size_t& rows,
                   std::optional<Bytes>* conflict) {
  const ReadSpan& read = *std::ranges::min_element(reads, {}, &ReadSpan::from);
  // Added first: nothing can land at or below `to` while a long walk lets others run.
  if (!e.planted.has<"refresh_unnoted">()) remember_proof(e, reads, read, to);
  if (read.from >= to || e.planted.has<"skip_refresh">()) return Verdict::kDone;
  if (e.below_gc_threshold(read.from)) {
    MARK("range: a proof of versions that are gone");
    *conflict = read.span.start;
    return Verdict::kDone;
  }
  if (Verdict v = meet_intents(e, read.span, to, reads); v != Verdict::kDone) return v;
  if (runtime::fires(e.context.env().faults, runtime::FaultPoint::kForgetCommits))
    e.state.recent.forget_below(to);
  if (e.state.recent.covers(read.from)) {
    Verdict v = Verdict::kDone;
    for (size_t i = 0; i < reads.size() && v == Verdict::kDone && !conflict->has_value(); ++i)
      if (reads[i].from < to) v = walk_commits(e, reads[i], to, progress, conflict);
    return v;
  }
  if (!progress.begun) {
    MARK("range: a proof walks over versions");
    progress.begun = true;
    progress.rest = read.span;
  }
  return walk_versions(e, reads, read.from, to, progress, rows, conflict);
}

}  // namespace

Verdict wait_for_intents(Evaluation& e, const KeySpan& span, Timestamp to) {
  return meet_intents(e, span, to, {});
}

Verdict prove_unchanged(Evaluation& e, const std::vector<ReadSpan>& reads, Timestamp to,
                        Progress& progress, std::optional<Bytes>* conflict) {
  for (size_t rows = 0; progress.index < reads.size();) {
    const Rereads alike = with_rereads(Rereads(reads).subspan(progress.index));
    const Verdict v = prove_span(e, alike, to, progress, rows, conflict);
    if (v != Verdict::kDone || conflict->has_value()) return v;
    progress.index += alike.size();
    progress.begun = false;
  }
  return Verdict::kDone;
}

Verdict eval_refresh(Evaluation& e, const RefreshRequest& request, RefreshResponse& out,
                     Progress& progress) {
  std::optional<Bytes> conflict;
  Verdict v = prove_unchanged(e, request.reads, request.to, progress, &conflict);
  if (v != Verdict::kDone) return v;
  for (const HeldLock& lock : request.locks)
    if (!conflict && lock_has_gap(e, lock.key, lock.locked_at)) conflict = lock.key;
  out.unchanged = !conflict.has_value();
  if (conflict) e.conflict = out.conflict = std::move(*conflict);
  return Verdict::kDone;
}

}  // namespace quorate::range
