#include "range/serve/lease_history.h"

#include <algorithm>
#include <tuple>

#include "base/mark.h"

namespace quorate::range {
namespace {

// Timestamp::max() if it was not read.
Timestamp observed_clock_of(StoreId store, std::span<const ObservedClock> clocks) {
  const auto found = std::ranges::find(clocks, store, &ObservedClock::store);
  return found == clocks.end() ? Timestamp::max() : found->clock;
}

}  // namespace

std::vector<FormerLease> LeaseHistory::hand_over(const KeySpan& span, Timestamp now) const {
  std::vector<FormerLease> moves = part(span).moves_;
  moves.push_back({.span = span, .from = store_, .since = since_, .until = now});
  return moves;
}

void LeaseHistory::take_over(std::vector<FormerLease> moves, Timestamp now) {
  if (moves.empty() || planted_.has<"lease_history_lost">()) return;
  moves.back().to = store_;
  moves.back().taken = now;
  std::ranges::move(moves, std::back_inserter(moves_));
  // The halves of a split share their earlier moves, and a merge brings both copies.
  std::ranges::sort(moves_, [](const FormerLease& a, const FormerLease& b) {
    return std::tie(a.taken, a.span.start) < std::tie(b.taken, b.span.start);
  });
  moves_.erase(std::unique(moves_.begin(), moves_.end()), moves_.end());
  forget_oldest(now);
}

void LeaseHistory::forget_oldest(Timestamp now) {
  size_t bytes = 0;
  auto kept = moves_.rbegin();
  for (; kept != moves_.rend(); ++kept) {
    bytes += sizeof(FormerLease) + kept->span.start.size() + kept->span.end.size();
    if (bytes > kBytesMax || kept->taken.add_micros(kAgeMaxMicros) < now) break;
  }
  moves_.erase(moves_.begin(), kept.base());
}

LeaseHistory LeaseHistory::part(const KeySpan& span) const {
  LeaseHistory part(store_, since_, planted_);
  std::ranges::copy_if(moves_, std::back_inserter(part.moves_),
                       [&span](const FormerLease& move) { return move.span.overlaps(span); });
  return part;
}

// If either clock was read before the move, all later leases began after the reader did.
Timestamp LeaseHistory::bound_by(const FormerLease& move,
                                 std::span<const ObservedClock> clocks) const {
  const Timestamp of_giver = observed_clock_of(move.from, clocks);
  if (of_giver < move.until) return std::max(of_giver, move.since);
  if (observed_clock_of(move.to, clocks) >= move.taken) return Timestamp::max();
  return planted_.has<"last_lease_ignored">() ? move.since : move.until;
}

bool LeaseHistory::has_moved_during(Timestamp uncertainty, const runtime::Hlc& clock) const {
  // No store's clock was earlier than this when the transaction began.
  const Timestamp began =
      runtime::earlier_by(uncertainty, std::chrono::microseconds(2 * clock.max_offset_micros()));
  return !moves_.empty() && moves_.back().taken > began;
}

Timestamp LeaseHistory::bound(const KeySpan& span, std::span<const ObservedClock> clocks) const {
  const Timestamp by_present_lease = std::max(observed_clock_of(store_, clocks), since_);
  Timestamp greatest;
  for (BytesView key = span.start;;) {
    const FormerLease* best = nullptr;
    Timestamp least = by_present_lease;
    for (const FormerLease& move : moves_) {
      const Timestamp by_move = bound_by(move, clocks);
      if (by_move >= least || !move.span.contains(key)) continue;
      least = by_move;
      best = &move;
    }
    if (best == nullptr) return by_present_lease;
    MARK("range: an earlier lease bounds a reader's uncertainty");
    greatest.forward(least);
    key = best->span.end;
    if (key.empty() || !span.contains(key)) return greatest;
  }
}

}  // namespace quorate::range
