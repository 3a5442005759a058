// Whether a sub-query's value will be asked for (sql/plan/guards.h).
#pragma once

#include "sql/plan/plan.h"

namespace quorate::sql {

// An error in the data is left to the expression around the sub-query, which meets it again or never
// comes to it. Any other might not come again.
inline Result<bool> is_wanted(const SubPlan& sub, const Frame& frame) {
  if (!sub.guard.valid() || sub.guard.holds(frame)) return true;
  switch (frame.error.code()) {
    case StatusCode::kOk:
    case StatusCode::kInvalidArgument:
    case StatusCode::kNotFound:
    case StatusCode::kAlreadyExists:
    case StatusCode::kFailedPrecondition:
      return false;
    default:
      return frame.error;
  }
}

}  // namespace quorate::sql
