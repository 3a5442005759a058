// What a follower and a leaseholder tell each other about a promise (range/serve/promise_giver.h).
#pragma once

#include <chrono>

#include "base/ids.h"
#include "base/span.h"
#include "base/timestamp.h"

namespace quorate::range {

// A follower relies on a promise for so long after it has asked for it, by its steady clock.
inline constexpr std::chrono::microseconds kPromiseLasts = std::chrono::seconds(1);

struct PromiseQuery {
  RangeId range;
  NodeId follower;
  template <class A>
  void serialize(A& a) {
    a(range, follower);
  }
};

// Nothing is written in `span` while the promise lasts, and nothing commits there in (since, until].
struct ReadPromise {
  KeySpan span;
  LogIndex applied;  // the range's log up to here holds all commits
  Timestamp since, until;
  template <class A>
  void serialize(A& a) {
    a(span, applied, since, until);
  }
};

// The follower serves no more reads under its promise, and has served none above `clock`.
struct PromiseReturned {
  Timestamp clock;
  template <class A>
  void serialize(A& a) {
    a(clock);
  }
};

}  // namespace quorate::range
