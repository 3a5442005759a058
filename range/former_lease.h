// What a reader and a leaseholder tell each other so that a lease's move makes no row uncertain
// (range/serve/lease_history.h).
#pragma once

#include "base/feature.h"
#include "base/ids.h"
#include "base/span.h"
#include "base/timestamp.h"

namespace quorate::range {

inline constexpr Feature kLeaseHistory{Version::kFifthRelease, "the history of a lease"};

// A store's clock, read after the transaction began.
struct ObservedClock {
  StoreId store;
  Timestamp clock;
  template <class A>
  void serialize(A& a) {
    a(store, clock);
  }
};

// Only `from` wrote to `span` between `since` and `until` by its clock. Then nobody did, until `to`
// took over at `taken` by its own clock. In a merge both are the same store.
struct FormerLease {
  KeySpan span;
  StoreId from, to;
  Timestamp since, until, taken;
  friend bool operator==(const FormerLease&, const FormerLease&) = default;
  template <class A>
  void serialize(A& a) {
    a(span, from, to, since, until, taken);
  }
};

}  // namespace quorate::range
