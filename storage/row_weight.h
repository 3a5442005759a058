// For loops that let others run after so many rows.
#pragma once

#include "base/bytes.h"

namespace quorate::storage {

// A large row counts as many: all of it is read for its checksum, even if only its key is wanted.
inline size_t row_weight(BytesView value) { return 1 + value.size() / (16u << 10); }
inline bool is_large_row(BytesView value) { return row_weight(value) > 1; }

}  // namespace quorate::storage
