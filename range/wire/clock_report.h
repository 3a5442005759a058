// The question and the answer of Method::kClockReport (range/store.proto).
#pragma once

#include <vector>

#include "base/clock_offsets.h"

namespace quorate::range {

// Times are in microseconds since 1970. The first three are read at one moment.
struct ClockReport {
  int64_t wall = 0;
  int64_t time = 0;   // of the hybrid clock, or what a starting node would begin with
  int64_t floor = 0;  // the node may have used or stored timestamps up to here
  bool has_started = false;
  bool is_trusted = false;
  bool wall_is_kept = false;
  int64_t since_leap = 0;  // for so long `time` has not leapt
  std::vector<ClockOffset> offsets;
  template <class A>
  void serialize(A& a) {
    a(wall, time, floor, has_started, is_trusted, wall_is_kept, since_leap, offsets);
  }
};

}  // namespace quorate::range
