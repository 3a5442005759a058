// The hand-overs and merges that have led to a lease (safety: observed, decision 112).
//
// A store's observed clock bounds a reader's uncertainty only for rows that the store led when its
// clock was read. The history tells who that was, so the bound survives any later move, split or
// merge. It goes from one leaseholder to the next, and ends with a failover.
#pragma once

#include <span>
#include <vector>

#include "base/planted.h"
#include "range/former_lease.h"
#include "runtime/hlc.h"

namespace quorate::range {

class LeaseHistory {
 public:
  // The oldest moves are forgotten beyond these. A reader that began before them may get 40001.
  static constexpr size_t kBytesMax = 128u << 10;
  static constexpr int64_t kAgeMaxMicros = int64_t{24} * 3'600 * 1'000'000;

  // Of a lease that `store` begins at `since`, which is above all earlier writes.
  LeaseHistory(StoreId store, Timestamp since, PlantedBugs planted = {})
      : store_(store), since_(since), planted_(planted) {}

  // For the next leaseholder, when this one has stopped serving `span` at `now`.
  std::vector<FormerLease> hand_over(const KeySpan& span, Timestamp now) const;
  // Takes what hand_over() gave, before anything is served. Nobody may have served in between.
  void take_over(std::vector<FormerLease> moves, Timestamp now);
  // For a split's child.
  LeaseHistory part(const KeySpan& span) const;

  // Whether the lease may have moved since the transaction with this uncertainty limit began.
  bool has_moved_during(Timestamp uncertainty, const runtime::Hlc& clock) const;
  // No write to `span` that was acknowledged before all of `clocks` were read is above the result.
  // Timestamp::max(): they tell nothing.
  Timestamp bound(const KeySpan& span, std::span<const ObservedClock> clocks) const;

 private:
  Timestamp bound_by(const FormerLease& move, std::span<const ObservedClock> clocks) const;
  void forget_oldest(Timestamp now);

  StoreId store_;
  Timestamp since_;
  PlantedBugs planted_;
  std::vector<FormerLease> moves_;  // by `taken`
};

}  // namespace quorate::range
