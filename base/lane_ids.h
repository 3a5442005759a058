// The bits of a row id from a lane (range/route/row_lanes.h): the sign, 6 of lane, 52 of microseconds
// and 5 of the node that has drawn it. Frozen: on disk.
#pragma once

#include "base/timestamp.h"

namespace quorate {

inline constexpr int kLaneShift = 57, kDrawerBits = 5;

// The last ordinary row id of the microsecond in which this id of a lane was drawn.
inline int64_t ordinary_id_after(int64_t id) {
  const uint64_t micros = static_cast<uint64_t>(id) % (uint64_t{1} << kLaneShift) >> kDrawerBits;
  return static_cast<int64_t>(Timestamp::from_micros(micros + 1).prev().packed & INT64_MAX);
}

}  // namespace quorate
