#include "range/serve/reservations.h"

#include <algorithm>
#include <tuple>

#include "base/mark.h"
#include "range/eval/latch_plan.h"

namespace quorate::range {

namespace {
constexpr runtime::Duration kReservationMin = std::chrono::milliseconds(20);
constexpr runtime::Duration kReservationMax = std::chrono::seconds(1);
constexpr int kRoundTripsReserved = 3;
constexpr int kRefusalsToReserveRows = 2;
constexpr int kRefusalsToReserveRange = 4;
constexpr runtime::Duration kRefusalsKept = std::chrono::seconds(5);

template <class... Kinds>
bool has_only(const BatchRequest& batch) {
  return std::ranges::all_of(
      batch.requests, [](const Request& r) { return (std::holds_alternative<Kinds>(r) || ...); });
}
}  // namespace

runtime::Instant Reservations::note_attempt(Refusals& refusals) {
  const runtime::Instant now = executor_.now();
  const runtime::Duration round_trip = now - std::exchange(refusals.last_attempt, now);
  return now + std::clamp(kRoundTripsReserved * round_trip, kReservationMin, kReservationMax);
}

void Reservations::refused(const TxnHeader& txn, std::vector<Latch> latches, Timestamp need) {
  const runtime::Instant now = executor_.now();
  if (now >= forget_at_) {
    std::erase_if(refusals_,
                  [&](const auto& of) { return of.second.last_attempt + kRefusalsKept < now; });
    forget_at_ = now + kRefusalsKept;
  }
  Refusals& refusals = refusals_.try_emplace(txn.id, Refusals{0, now}).first->second;
  const runtime::Instant until = note_attempt(refusals);
  if (++refusals.count < kRefusalsToReserveRows) return;
  std::erase_if(latches, [](const Latch& l) {
    return l.space != LatchSpace::kRows || l.mode != LatchMode::kWrite;
  });
  if (latches.empty()) return;
  MARK("range: a commit that is refused again reserves its rows");
  const bool whole_range = refusals.count >= kRefusalsToReserveRange;
  if (whole_range) {
    MARK("range: a commit that is refused often reserves the range");
    latches = {Latch::span(LatchSpace::kRows, LatchMode::kWrite, KeySpan::all(), need)};
  }
  for (Latch& latch : latches) latch.ts = need;
  reserved_.remove_if([&](const Reservation& r) { return r.txn == txn.id || r.until <= now; });
  Reservation& made = reserved_.emplace_back(executor_);
  made.txn = txn.id;
  made.began = txn.began;
  made.whole_range = whole_range;
  made.until = until;
  made.guard = made.rows.enqueue(std::move(latches));
}

void Reservations::accepted(TxnId txn, CommitKind kind) {
  const auto held = std::ranges::find(reserved_, txn, &Reservation::txn);
  if (held == reserved_.end()) return;
  const auto refusals = refusals_.find(txn);
  if (held->whole_range && kind != CommitKind::kOnePhase && refusals != refusals_.end())
    held->until = note_attempt(refusals->second);
  else
    end(txn);
}

void Reservations::end_decided(const BatchRequest& batch) {
  for (const Request& request : batch.requests) {
    if (std::holds_alternative<EndTxnRequest>(request)) end(batch.txn.id);
    if (const auto* resolve = std::get_if<ResolveRequest>(&request)) end(resolve->txn);
    if (const auto* resolve = std::get_if<ResolveRunsRequest>(&request)) end(resolve->txn);
  }
}

void Reservations::end(TxnId txn) {
  if (reserved_.remove_if([&](const Reservation& r) { return r.txn == txn; }) > 0)
    ended_.wake_all();
}

std::optional<runtime::Instant> Reservations::delay(const BatchRequest& batch, Timestamp read_ts) {
  reserved_.remove_if([now = executor_.now()](const Reservation& r) { return r.until <= now; });
  const bool refreshes = has_only<RefreshRequest>(batch);
  if (!refreshes && !has_only<GetRequest, ScanRequest, CloseRequest, ChangesRequest>(batch))
    return std::nullopt;
  for (const Reservation& r : reserved_) {
    // A refresh is a step of another commit, which may hold a reservation too: the older one goes.
    const bool older = std::tie(r.began, r.txn) < std::tie(batch.txn.began, batch.txn.id);
    if (r.txn == batch.txn.id || (refreshes && !(r.whole_range && older))) continue;
    if (!free_to_evaluate(r.rows, batch, read_ts)) return r.until;
  }
  return std::nullopt;
}

}  // namespace quorate::range
