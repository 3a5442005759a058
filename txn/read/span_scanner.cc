#include "txn/read/span_scanner.h"

#include <algorithm>

#include "base/mark.h"
#include "txn/read/read_kinds.h"

namespace quorate::txn {

using range::BatchResponse;
using range::Outcome;
using range::RowSet;
using range::ScanRequest;
using range::ScanResponse;
using runtime::Task;

namespace {

// One byte more than any stored key has tells as much as a longer bound.
void shorten_bounds(KeySpan* span) {
  for (Bytes* bound : {&span->start, &span->end})
    if (is_too_long(*bound)) bound->resize(limits::kKeyBytesMax + 1);
}

// ScanRequest::bytes_max. A cursor or a slow client keeps its last chunk for long.
uint64_t chunk_bytes_max(const MemoryAccount* memory) {
  constexpr uint64_t kTightBytes = 64u << 10, kSimulatedBytes = 200;
  if (memory == nullptr || !memory->is_tight()) return 0;
  return memory->simulates_pressure() ? kSimulatedBytes : kTightBytes;
}

// The cuts that the range which ends at `border` has told, and then the borders of ranges.
Task<void> find_cuts(const ReadParts* txn, KeySpan rest, std::vector<Bytes> told, Bytes border,
                     std::vector<ScanCut>* out) {
  constexpr size_t kBordersMax = 64;
  // The last piece of the range is as small as the others, unless the range has left out cuts.
  bool ends_piece = told.size() < range::kScanCutsMax;
  for (Bytes& key : told) out->push_back({std::move(key), true});
  for (size_t n = 0; n < kBordersMax; ++n) {
    const bool is_last = border.empty() || (!rest.end.empty() && border >= rest.end);
    if (is_last || border > rest.start) out->push_back({is_last ? rest.end : border, ends_piece});
    if (is_last) co_return;
    ends_piece = false;
    // Only a hint: the scan of that range will tell an error.
    Result<Target> next = co_await txn->sender().locate(border, txn->channel.token);
    if (!next.ok()) co_return;
    border = std::move(next->span.end);
  }
}

}  // namespace

// Only at SERIALIZABLE does a locking scan give the rows that a plain one would. Own writes among them
// could leave a locked row beyond the chunk.
bool SpanScanner::should_lock_ahead(const ScanOptions& options) const {
  return txn_.may_keep_locked(options.will_lock) && options.lock == LockMode::kNone &&
         !txn_.bulk.has_runs() && txn_.ahead.is_remote(options.span.start) &&
         !txn_.buffer.overlaps(options.span);
}

// One range after the other until there are rows to give.
Task<Result<RowSet>> SpanScanner::scan(ScanOptions options, KeySpan* rest) {
  if (txn_.pacer.must_yield()) CO_RETURN_IF_ERROR(co_await txn_.pacer.let_others_run());
  const bool locks_ahead = should_lock_ahead(options);
  if (locks_ahead) {
    MARK("txn: a scan locks the rows that its caller will lock");
    options.lock = options.will_lock;
    options.columns = range::kAllColumns;
    options.postpone = Postpone::kNever;
    options.program = nullptr;
    options.cuts = nullptr;
  }
  Status ready = txn_.state.usable(options.lock != LockMode::kNone);
  if (!ready.ok()) co_return ready;
  shorten_bounds(&options.span);
  if (txn_.snapshot.awaits_all_clocks(options))
    CO_RETURN_IF_ERROR(co_await txn_.snapshot.observe(Snapshot::all_tables()));
  RangeSender& sender = txn_.sender();
  if (std::optional<KeySpan> span =
          txn_.snapshot.span_to_observe(options, sender.cached(options.span.start)))
    CO_RETURN_IF_ERROR(co_await txn_.snapshot.observe(std::move(*span)));
  while (true) {
    if (options.span.empty()) {
      *rest = KeySpan::nothing();
      co_return RowSet();
    }
    KeySpan left;
    Result<RowSet> rows = co_await scan_range(options, &left);
    const bool consumed = options.program != nullptr && options.summary->rows() > 0;
    if (!rows.ok() || rows->size() > 0 || consumed || left.empty()) {
      if (rows.ok() && txn_.bulk.has_runs()) {
        Status confirmed = co_await txn_.bulk.confirm_runs();
        if (!confirmed.ok()) co_return confirmed;
      }
      if (rows.ok() && locks_ahead) txn_.locked_rows.add(*rows, txn_.read_ts(), options.lock);
      *rest = std::move(left);
      co_return std::move(rows);
    }
    options.span = std::move(left);
  }
}

ScanRequest SpanScanner::request_for(const ScanOptions& options, KeySpan here) const {
  ScanRequest request;
  request.span = std::move(here);
  request.reverse = options.reverse;
  request.rows_max = options.rows_max;
  request.bytes_max = chunk_bytes_max(txn_.channel.memory());
  request.columns = options.columns;
  request.lock = options.lock;
  request.wait = options.wait;
  request.keys_only = options.keys_only;
  request.with_deleted = options.with_deleted;
  if (options.program != nullptr &&
      (!txn_.buffer.overlaps(request.span) ||
       txn_.channel.node().options.bugs.has<"program_past_own_writes">()))
    request.program = *options.program;
  request.wants_cuts = options.cuts != nullptr;
  request.is_piece = options.is_piece;
  return request;
}

Task<Result<RowSet>> SpanScanner::scan_range(ScanOptions options, KeySpan* rest) {
  RangeSender& sender = txn_.sender();
  for (int n = 0;; ++n) {
    Result<Target> target =
        co_await sender.locate_near(options.span, options.reverse, txn_.channel.token);
    if (!target.ok()) co_return target.status();
    KeySpan here = clip(options.span, target->span);
    if (options.lock != LockMode::kNone) {
      txn_.locks.note_sent(target->id, target->span, here.start, options.lock);
      txn_.locks.log(here);
    }
    Timestamp at = txn_.read_ts();
    range::Request request = request_for(options, here);
    if (txn_.ahead.postpones(options, target->id, target->generation, &request))
      co_return postponed();
    BatchResponse response =
        co_await txn_.ahead.send(options, target->id, target->generation, std::move(request));
    if (response.outcome != Outcome::kOk || at != txn_.read_ts()) {
      const bool was_split = response.outcome == Outcome::kRangeMismatch;
      Status s = co_await txn_.pacer.prepare_resend(std::move(response), n);
      if (!s.ok()) co_return s;
      // The span may have seemed to lie in one range.
      if (was_split && txn_.snapshot.span_to_observe(options, nullptr))
        CO_RETURN_IF_ERROR(co_await txn_.snapshot.observe(options.span));
      continue;
    }
    auto& got = std::get<ScanResponse>(response.responses[0]);
    Status taken = take(options, std::move(here), at, &got, rest);
    if (!taken.ok()) co_return taken;
    if (options.program != nullptr && got.summary) *options.summary = std::move(*got.summary);
    if (options.cuts != nullptr) {
      options.cuts->clear();
      if (!rest->empty() && !txn_.bulk.has_runs())
        co_await find_cuts(&txn_, *rest, std::move(got.cuts), target->span.end, options.cuts);
    }
    co_return std::move(got.rows);
  }
}

Status SpanScanner::take(const ScanOptions& options, KeySpan covered, Timestamp at,
                         ScanResponse* got, KeySpan* rest) {
  if (got->resume && options.reverse) covered.start = std::move(got->resume->end);
  if (got->resume && !options.reverse) covered.end = std::move(got->resume->start);
  RowSet& rows = got->rows;
  txn_.pacer.count(rows);
  const bool skips = options.wait == WaitPolicy::kSkipLocked && options.lock != LockMode::kNone;
  for (size_t i = 0; i < rows.size(); ++i) {
    // What was passed over under SKIP LOCKED was not read.
    if (skips) txn_.tracker.note_point(rows, i, options, at);
    if (options.lock != LockMode::kNone)
      RETURN_IF_ERROR(txn_.locks.note_locked(rows, i, options, txn_.bulk.has_runs()));
  }
  std::optional<KeySpan> cut;
  if (txn_.buffer.overlaps(covered)) {
    const bool few =
        options.tests != nullptr && options.rows_max != 0;  // it skips ahead afterwards
    const size_t wanted = few ? options.rows_max : limits::kScanRowsMax;
    rows = txn_.buffer.merge(rows, covered, options.reverse, options.keys_only,
                             txn_.buffer.statement(), std::max(rows.size(), wanted), &cut);
  }
  // What is left: from the cut, from where the range stopped, or from the next range on.
  if (rest != &options.span) *rest = options.span;
  if (options.reverse) {
    rest->end = cut ? cut->end : covered.start;
    if (rest->end.empty() || rest->empty()) *rest = KeySpan::nothing();
  } else {
    rest->start = cut ? cut->start : covered.end;
    if (rest->start.empty() || rest->empty()) *rest = KeySpan::nothing();
  }
  if (!skips) txn_.tracker.note_span(std::move(covered), options, at);
  return Status();
}

bool SpanScanner::try_scan(const ScanOptions& options, KeySpan* rest, RowSet* out) {
  if (options.rows_max == 0 || options.rows_max > limits::kScanYieldRows || txn_.pacer.must_yield())
    return false;
  if (txn_.bulk.has_runs() || options.span.empty() ||
      !txn_.state.usable(options.lock != LockMode::kNone).ok())
    return false;
  if (txn_.snapshot.awaits_all_clocks(options)) return false;
  const range::Router::Local local = txn_.channel.local(options.span.start);
  if (local.leaseholder == nullptr || txn_.snapshot.span_to_observe(options, local.descriptor))
    return false;
  scan_.span = options.span;
  if (!local.descriptor->span.contains(options.span)) {
    if (options.reverse) return false;  // it begins in a later range
    scan_.span.end = local.descriptor->span.end;
  }
  if (takes_lock(options)) {
    txn_.locks.note_sent(local.descriptor->id, local.descriptor->span, scan_.span.start,
                         options.lock);
    txn_.locks.log(scan_.span);
  }
  scan_.reverse = options.reverse;
  scan_.rows_max = options.rows_max;
  scan_.bytes_max = chunk_bytes_max(txn_.channel.memory());
  scan_.columns = options.columns;
  scan_.lock = options.lock;
  scan_.wait = options.wait;
  scan_.keys_only = options.keys_only;
  scan_.with_deleted = options.with_deleted;
  std::swap(scanned_.rows, *out);
  bool answered = local.leaseholder->try_scan(txn_.channel.reader(local), scan_, &scanned_);
  if (answered) {
    txn_.channel.note_in_place(local);
    if (txn_.channel.trace && !is_rehearsed(options))
      txn_.channel.trace->read_in_place(TraceStep::Kind::kScan, local.descriptor->id,
                                        scan_.span.start, scanned_.rows.size(), options.lock);
    // An error: scan() finds the same and tells.
    answered = take(options, scan_.span, txn_.read_ts(), &scanned_, rest).ok();
  }
  std::swap(scanned_.rows, *out);
  return answered;
}

}  // namespace quorate::txn
