// What operators have asked of the allocator: the system row `placement`, and all that it stores.
#pragma once

#include <algorithm>
#include <vector>

#include "range/route/system_kv.h"

namespace quorate::range {

struct PlacementIntent {
  static constexpr uint8_t kFormat = 1;
  uint8_t format = kFormat;
  bool paused = false;
  std::vector<NodeId> leaving;  // sorted
  uint64_t snapshot_rate = 0;   // bytes a second; zero: as in RangeLimits
  Timestamp written;            // the row's version; not stored
  bool leaves(NodeId node) const { return std::ranges::binary_search(leaving, node); }
  template <class A>
  void serialize(A& a) {
    a(format, paused, leaving, snapshot_rate);
  }
};

runtime::Task<Result<PlacementIntent>> read_intent(SystemKv* system);
// Fails if the row has changed since it was read.
runtime::Task<Status> write_intent(SystemKv* system, PlacementIntent intent);

}  // namespace quorate::range
