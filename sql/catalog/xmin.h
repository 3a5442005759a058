// The system column xmin: a number that the writing transaction puts behind a row's columns
// (docs/decisions/0052-xmin.md; safety: row-version).
#pragma once

#include "base/bytes.h"
#include "base/ids.h"

namespace quorate::sql {

inline constexpr size_t kXminBytes = 4;

// To the value of a primary entry.
void append_xmin(TxnId writer, Bytes* value);
// From 3 to 2^31 - 1. For a value that has none, it is a checksum of the value.
uint32_t xmin_of(BytesView value);

}  // namespace quorate::sql
