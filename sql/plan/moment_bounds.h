// How a comparison between two of date, timestamp and timestamptz becomes a condition on the values
// of the column's own type, by which its index is ordered.
#pragma once

#include <vector>

#include "values/functions/registry.h"

namespace quorate::sql {

inline bool is_moment(Oid type) {
  return type == oid::kDate || type == oid::kTimestamp || type == oid::kTimestamptz;
}

// `column kind conversion(value)`. The conversion never fails, and may read the session's time zone.
struct MomentBound {
  ComparisonKind kind = ComparisonKind::kNone;
  const FunctionInfo* conversion = nullptr;
  bool exact = false;  // otherwise it also holds for some rows that the comparison refuses
};

// What follows from `column kind value`, for operands of these types.
std::vector<MomentBound> moment_bounds(Oid column, ComparisonKind kind, Oid value);

}  // namespace quorate::sql
