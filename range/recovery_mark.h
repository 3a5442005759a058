// The system row that holds the time of the last `cluster recover` (safety: recover-marked). Its
// value is an encoded Timestamp. Frozen: on disk.
#pragma once

#include "range/keys.h"

namespace quorate::range {

inline Bytes recovery_mark_key() { return keys::system_key("recovery-mark"); }

}  // namespace quorate::range
