#include "range/serve/reservations.h"

#include <algorithm>

#include "base/mark.h"
#include "range/eval/latch_plan.h"

namespace quorate::range {

namespace {
constexpr runtime::Duration kReservationMin = std::chrono::milliseconds(20);
constexpr runtime::Duration kReservationMax = std::chrono::seconds(1);
constexpr int kRoundTripsReserved = 3;
}  // namespace

void Reservations::refused(TxnId txn, std::vector<Latch> latches, Timestamp need) {
  const runtime::Instant now = executor_.now();
  if (now >= forget_at_) {
    std::erase_if(refused_at_, [&](const auto& at) { return at.second + kReservationMax < now; });
    forget_at_ = now + kReservationMax;
  }
  const auto [before, first] = refused_at_.try_emplace(txn, now);
  if (first) return;
  const runtime::Duration round_trip = now - std::exchange(before->second, now);
  std::erase_if(latches, [](const Latch& l) {
    return l.space != LatchSpace::kRows || l.mode != LatchMode::kWrite;
  });
  if (latches.empty()) return;
  MARK("range: a commit that is refused again reserves its rows");
  for (Latch& latch : latches) latch.ts = need;
  reserved_.remove_if([&](const Reservation& r) { return r.txn == txn || r.until <= now; });
  Reservation& made = reserved_.emplace_back(executor_);
  made.txn = txn;
  made.until = now + std::clamp(kRoundTripsReserved * round_trip, kReservationMin, kReservationMax);
  made.guard = made.rows.enqueue(std::move(latches));
}

void Reservations::end(TxnId txn) {
  if (reserved_.remove_if([&](const Reservation& r) { return r.txn == txn; }) > 0)
    ended_.wake_all();
}

std::optional<runtime::Instant> Reservations::delay(const BatchRequest& batch, Timestamp read_ts) {
  reserved_.remove_if([now = executor_.now()](const Reservation& r) { return r.until <= now; });
  // Refreshes and recoveries are steps of other commits, which may have reserved the same rows.
  const auto is_read = [](const Request& r) {
    return std::holds_alternative<GetRequest>(r) || std::holds_alternative<ScanRequest>(r);
  };
  if (!std::ranges::all_of(batch.requests, is_read)) return std::nullopt;
  for (const Reservation& r : reserved_) {
    if (r.txn != batch.txn.id && !free_to_evaluate(r.rows, batch, read_ts)) return r.until;
  }
  return std::nullopt;
}

}  // namespace quorate::range
