// Locks on rectangles, by which writers of an exclusion constraint wait for each other.
//
// The key of such a lock is a group, followed by an ExtentLock. A shared get with LockScope::kExtent waits
// until no other transaction holds a lock of the group that meets it, and then takes its own. With
// WaitPolicy::kPass it only waits. No commit relies on these locks (safety: exclusion).
#pragma once

#include <array>
#include <optional>

#include "base/ordered_encoding.h"

namespace quorate::range {

// Both ends belong to it.
struct Extent {
  uint64_t low = 0, high = UINT64_MAX;
  bool meets(const Extent& other) const { return low <= other.high && other.low <= high; }
};

struct ExtentLock {
  static constexpr size_t kBytes = 48;

  std::array<Extent, 2> sides;
  uint64_t party = 0;  // locks of one party never meet; 0: none
  uint64_t owner = 0;  // so that two transactions never have the same key

  bool meets(const ExtentLock& other) const {
    return (party == 0 || party != other.party) && sides[0].meets(other.sides[0]) &&
           sides[1].meets(other.sides[1]);
  }

  Bytes key(Bytes group) const {
    for (const uint64_t word :
         {sides[0].low, sides[0].high, sides[1].low, sides[1].high, party, owner})
      put_ordered_u64(word, group);
    return group;
  }

  // Of what follows the group in a key.
  static std::optional<ExtentLock> parse(BytesView tail) {
    if (tail.size() != kBytes) return std::nullopt;
    ExtentLock out;
    for (Extent& side : out.sides) {
      take_ordered_u64(tail, side.low);
      take_ordered_u64(tail, side.high);
    }
    take_ordered_u64(tail, out.party);
    return out;
  }
};

}  // namespace quorate::range
