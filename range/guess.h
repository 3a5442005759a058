// See RowWrite::guess.
#pragma once

#include "base/bytes.h"
#include "base/crc32c.h"

namespace quorate::range {

// Not zero. The timestamp alone does not name a value: a large transaction may publish a row twice at
// the same one, and a follower may have only the first.
inline uint64_t guess_of(BytesView value) { return (value.size() + 1) << 32 | crc32c(value); }

// The guess that a key has no row. No value has it. It comes with a base of zero.
inline constexpr uint64_t kGuessOfFreeKey = 1;

}  // namespace quorate::range
