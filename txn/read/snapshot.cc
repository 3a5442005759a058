#include "txn/read/snapshot.h"

#include "base/mark.h"
#include "range/keys.h"
#include "range/route/peer_clocks.h"
#include "txn/read/observe_clocks.h"
#include "txn/read/read_kinds.h"

namespace quorate::txn {

using runtime::Task;

void Snapshot::begin_attempt() {
  runtime::Hlc& clock = channel_.node().sender.clock();
  range::TxnHeader& h = channel_.header;
  const uint64_t era = clock.era();
  observed_ = false;
  h.read_ts = state_.options.as_of ? *state_.options.as_of : clock.now();
  if (std::exchange(state_.clock_era, era) != era) {
    // What the first attempt took for its real time was wrong.
    h.uncertainty = h.read_ts.add_micros(clock.max_offset_micros());
    channel_.forget_observed();
  }
}

void Snapshot::begin_now() {
  runtime::Hlc& clock = channel_.node().sender.clock();
  range::TxnHeader& h = channel_.header;
  state_.clock_era = clock.era();
  h.read_ts = clock.now();
  h.uncertainty = h.read_ts.add_micros(clock.max_offset_micros());
}

void Snapshot::renew() {
  if (state_.options.as_of) return;
  const range::TxnHeader& h = channel_.header;
  if (is_suspended() && !suspended_.back()) {
    suspended_.back() = Outer{taken_,           h.read_ts,         h.uncertainty,
                              state_.clock_era, std::move(reads_), channel_.exchange_observed({}),
                              observed_};
  }
  // Each statement is bound in real time to what was committed before it.
  begin_now();
  taken_ = h.read_ts;
  observed_ = false;
  channel_.forget_observed();
  reads_.clear();
}

// With a new uncertainty each time, a statement that reads several busy nodes would never end.
void Snapshot::renew_for_retry() {
  const Timestamp uncertainty = channel_.header.uncertainty;
  const uint64_t era = state_.clock_era;
  TxnChannel::Observed observed = channel_.exchange_observed({});
  renew();
  if (era != state_.clock_era) return;
  channel_.header.uncertainty = std::max(uncertainty, channel_.header.read_ts);
  channel_.exchange_observed(std::move(observed));
}

void Snapshot::resume() {
  if (std::optional<Outer>& outer = suspended_.back()) {
    inner_read_ts_.forward(std::exchange(channel_.header.read_ts, outer->read_ts));
    taken_ = outer->taken;
    channel_.header.uncertainty = outer->uncertainty;
    state_.clock_era = outer->clock_era;
    reads_ = std::move(outer->reads);
    channel_.exchange_observed(std::move(outer->observed));
    observed_ = outer->has_observed_all;
  }
  suspended_.pop_back();
}

Task<Status> Snapshot::raise_for_read(Timestamp need) {
  if (state_.options.fence != nullptr && need > channel_.header.read_ts) {
    Status s = state_.options.fence->may_advance(channel_.header.read_ts, need);
    if (!s.ok()) co_return state_.fail(std::move(s));
  }
  co_return co_await raise(need);
}

Task<Status> Snapshot::raise(Timestamp need) {
  for (int n = 0; n < kRaisesMax; ++n) {
    if (need <= channel_.header.read_ts) co_return Status();
    if (state_.options.as_of)
      co_return internal_error("cannot advance the timestamp of a historical read");
    uint64_t additions = reads_.additions();
    if (!reads_.empty()) {
      std::vector<range::ReadSpan> reads = reads_.reads();
      Status s = co_await prove(std::move(reads), need);
      if (!s.ok()) co_return state_.fail(std::move(s));
      // A read beside us was answered at the old timestamp meanwhile: it must be proved too.
      if (reads_.additions() != additions) {
        MARK("txn: a read comes beside the proof of others");
        continue;
      }
    }
    reads_.advance(need);
    channel_.header.read_ts.forward(need);
    co_return Status();
  }
  co_return state_.fail(read_changed({}, need));
}

KeySpan Snapshot::all_tables() { return {Bytes(1, range::keys::kTablePrefix), Bytes()}; }

bool Snapshot::needs_all_clocks() {
  if (!state_.options.interactive || is_suspended() || !may_observe()) return false;
  observed_ = !channel_.node().sender.has_peers();
  return !observed_;
}

Task<Status> Snapshot::observe(KeySpan span) {
  observed_ = true;
  if (span == all_tables())
    co_await observe_all_clocks(&channel_);
  else
    co_await observe_clocks(&channel_, std::move(span));
  // Another read of the statement may have been answered meanwhile.
  if (!reads_.empty()) co_return Status();
  const Timestamp now = channel_.node().sender.clock().now();
  co_return co_await raise_for_read(std::min(now, channel_.header.uncertainty));
}

Task<Status> Snapshot::end_uncertainty() {
  const range::TxnHeader& h = channel_.header;
  RangeSender& sender = channel_.node().sender;
  if (h.read_ts >= h.uncertainty || !sender.has_peers()) co_return Status();
  // Once the uncertainty has passed, nobody is asked.
  const bool has_passed = sender.clock().peek() >= h.uncertainty;
  co_await observe_all_clocks(&channel_);
  const Timestamp certain =
      has_passed ? h.uncertainty : std::min(h.uncertainty, channel_.latest_observed());
  MARK_IF(certain > h.read_ts, "txn: a snapshot moves above all clocks before rows leave");
  co_return co_await raise_for_read(certain);
}

// A read-only block that has answered can't be run again, and may go on to any table.
std::optional<KeySpan> Snapshot::span_to_observe(const ScanOptions& options,
                                                 const range::RangeDescriptor* first) const {
  if (observed_ || is_rehearsed(options) || !may_observe() ||
      (options.rows_max != 0 && options.rows_max < limits::kScanYieldRows) ||
      options.lock != LockMode::kNone || only_looks(options) || options.span.empty())
    return std::nullopt;
  if (state_.options.read_only && seen_ && !state_.is_read_committed()) return all_tables();
  if (first != nullptr && first->span.contains(options.span)) return std::nullopt;
  return options.span;
}

}  // namespace quorate::txn
