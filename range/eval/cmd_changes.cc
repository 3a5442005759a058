// Reads a page of the versions in (after, read_ts] (docs/decisions/0048-change-read.md).
//
//     close read_ts ──► find some keys that may have changed ──► read their versions ──► page
//                              ▲                                          │
//                              └──────────────────────────────────────────┘
//
// What is closed can't change, so the steps after the first need no latch. The answer's `resume` is
// the position: all before it is in the page (safety: changes-complete).
#include "base/mark.h"
#include "range/concurrency/written_keys.h"
#include "range/eval/evaluation.h"
#include "runtime/fault_points.h"
#include "storage/row_weight.h"

namespace quorate::range {
namespace {

constexpr size_t kStepsOfPageMax = 256;  // so that a long search answers within its patience

bool may_use_list(Evaluation& e, Timestamp after) {
  if (e.planted.has<"changes_of_short_list">()) return true;
  return after >= e.state.listed_above && e.context.written_keys().covers(after) &&
         !runtime::fires(e.context.env().faults, runtime::FaultPoint::kForgetCommits);
}

// `progress.keys` become the keys of `progress.rest`, which is a beginning of `span`.
Status find_changed_keys(Evaluation& e, const KeySpan& span, Timestamp after, Progress& progress) {
  storage::ChangedKeys found(span, e.context.limits().scan_yield_rows);
  if (may_use_list(e, after)) {
    e.context.written_keys().find_changed(after, found);
  } else {
    MARK("range: a change read scans");
    RETURN_IF_ERROR(e.context.engine().find_changed(after, found));
  }
  progress.rest = found.span();
  progress.keys = found.take();
  progress.index = 0;
  return Status();
}

bool page_is_full(const ChangesResponse& page) {
  const uint64_t asked = page.resume->bytes_max;
  const size_t bytes = page.versions.bytes();
  return bytes >= limits::kScanBytesMax || (asked != 0 && bytes >= asked);
}

void resume_at(const Bytes& key, ChangesRequest& position) {
  if (key == position.span.start) return;
  position.span.start = key;
  position.below = Timestamp();
}

// Until the keys are read, the page is full or the step is long enough.
Status read_changed_keys(Evaluation& e, ChangesResponse& out, Progress& progress) {
  ChangesRequest& position = *out.resume;
  size_t work = 0;
  bool stopped = false;
  const auto has_room = [&] {
    return work < e.context.limits().scan_yield_rows && !page_is_full(out);
  };
  const storage::Engine::TakeVersion take = [&](const storage::Version& version) {
    stopped = !has_room();
    if (stopped) return false;
    if (version.deleted)
      out.versions.add_absent(position.span.start, version.ts);
    else
      out.versions.add(position.span.start, version.value, version.ts);
    position.below = version.ts;
    work += storage::row_weight(version.value);
    return true;
  };
  for (; progress.index < progress.keys.size(); ++progress.index) {
    const Bytes& key = progress.keys[progress.index];
    resume_at(key, position);
    if (!has_room()) break;
    const Timestamp upto = position.below ? std::min(e.read_ts, position.below.prev()) : e.read_ts;
    ASSIGN_OR_RETURN(const size_t passed,
                     e.context.engine().read_versions(key, position.after, upto, take));
    if (stopped) break;
    work += passed + 1;
  }
  return Status();
}

Status changes_are_gone(const Evaluation& e) {
  MARK("range: a change read of versions that are gone");
  return failed_precondition("snapshot too old", sqlstate::kSnapshotTooOld)
      .with_detail("Changes in range " + e.context.descriptor().id.to_string() +
                   " may have been garbage collected.");
}

runtime::Duration window_between(Timestamp after, Timestamp upto) {
  return std::chrono::microseconds(upto.micros() - std::min(after, upto).micros());
}

}  // namespace

Verdict eval_changes(Evaluation& e, const ChangesRequest& request, ChangesResponse& out,
                     Progress& progress) {
  const KeySpan& range = e.context.descriptor().span;
  const bool reads = request.after < e.read_ts;
  // In each step: a tombstone may go at any time (safety: gc-limit).
  if (reads && e.below_gc_threshold(request.after) && !e.planted.has<"changes_below_threshold">())
    return e.fail(changes_are_gone(e));
  if (request.span.empty()) return Verdict::kDone;
  if (!progress.begun) {
    e.context.written_keys().note_reader(window_between(request.after, e.read_ts));
    progress.rest = clip(request.span, range);
    if (const Verdict v = close_span(e, progress.rest); v != Verdict::kDone) return v;
    progress.begun = true;
    out.resume = request;
  }
  const KeySpan here = clip(out.resume->span, range);
  // A split between two steps has taken the position, or keys that were found.
  if (here.empty() || !range.contains(progress.rest)) return Verdict::kDone;
  Status done;
  if (reads && progress.index == progress.keys.size())
    done = find_changed_keys(e, here, request.after, progress);
  if (done.ok()) done = read_changed_keys(e, out, progress);
  if (!done.ok()) return e.fail(std::move(done));
  if (progress.index == progress.keys.size()) {
    const Bytes& reached = progress.rest.end;
    resume_at(reached, *out.resume);
    if (reached == here.end) {
      if (reached == request.span.end || e.planted.has<"changes_end_at_border">())
        out.resume.reset();
      return Verdict::kDone;
    }
  }
  return page_is_full(out) || ++progress.steps >= kStepsOfPageMax ? Verdict::kDone
                                                                  : Verdict::kYield;
}

}  // namespace quorate::range
