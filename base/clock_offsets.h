// Converts between a cluster's timestamps and wall time (docs/decisions/0125).
//
// Timestamps never go back and do not follow jumps of the wall clocks. Each jump that the cluster
// adopts changes the offset between the two instead:
//
//   wall time = timestamp - the offset that was in force at that timestamp
//
// The offset is zero until the first change. If a change takes back most of earlier ones, then the
// clocks were wrong in between, and the timestamps of that time are converted as if they had not been.
//
// Any node may add a change. The nodes' lists converge because they are merged as sets.
#pragma once

#include <span>
#include <vector>

#include "base/feature.h"
#include "base/timestamp.h"

namespace quorate {

inline constexpr Feature kClockOffsets{Version::kFifthRelease, "an offset from the wall clock"};

// Frozen: on disk and in backups.
struct ClockOffset {
  Timestamp from;
  int64_t micros = 0;  // by which timestamps are ahead of wall time
  // Timestamps have leapt by so much to `from`, after a downtime or to pass a stored wrong time.
  int64_t skipped = 0;
  friend auto operator<=>(const ClockOffset&, const ClockOffset&) = default;
  template <class A>
  void serialize(A& a) {
    a(from, micros, skipped);
  }
};

// Immutable. Wall times are microseconds since 1970.
class ClockOffsets {
 public:
  // Older changes are forgotten, and their time is converted with the oldest offset that is left.
  static constexpr size_t kChangesMax = 1024;

  ClockOffsets() = default;
  explicit ClockOffsets(std::vector<ClockOffset> changes);  // in any order
  ClockOffsets with(std::span<const ClockOffset> more) const;

  const std::vector<ClockOffset>& changes() const { return changes_; }  // ascending
  ClockOffset last() const { return changes_.empty() ? ClockOffset() : changes_.back(); }
  // Equal for equal lists, and zero for the empty one.
  uint64_t digest() const;

  int64_t wall_micros(Timestamp at) const;
  // The latest timestamp up to `upto` that has this wall time. Without one, it is the last timestamp
  // before that time, or one above `upto`. The result stops at the ends of a Timestamp's range.
  Timestamp timestamp_at(int64_t wall_micros, Timestamp upto = Timestamp::max()) const;
  // The same conversions for interfaces that carry a wall time in a Timestamp.
  Timestamp to_wall(Timestamp at) const;
  Timestamp from_wall(Timestamp wall, Timestamp upto = Timestamp::max()) const;

  // The timestamp since which the cluster has run for `micros` at `now`. Neither a jump of the wall
  // clocks nor a leap of the timestamps counts, so no wrong clock makes anything old.
  Timestamp running_for(int64_t micros, Timestamp now) const;

 private:
  // From one change to the next. In microseconds.
  struct Period {
    int64_t from = 0, offset = 0, skipped = 0;
  };
  void correct_wrong_periods();

  std::vector<ClockOffset> changes_;
  std::vector<Period> periods_{Period()};  // the first begins at zero
};

}  // namespace quorate
