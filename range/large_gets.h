// A range refuses a get of several keys whose answer grows too large. Its sender asks for fewer at a time.
#pragma once

#include "base/status.h"

namespace quorate::range {

// Frozen: the sender knows the refusal by it.
inline constexpr char kGetTooLarge[] = "the rows of one read are too large";

inline Status get_too_large() { return resource_exhausted(kGetTooLarge); }
inline bool is_get_too_large(const Status& status) {
  return status.code() == StatusCode::kResourceExhausted && status.message() == kGetTooLarge;
}

}  // namespace quorate::range
