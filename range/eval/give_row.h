// Adds a row to the answer of a read.
#pragma once

#include "base/memory.h"
#include "range/eval/evaluation.h"
#include "runtime/memory_pressure.h"

namespace quorate::range {

// The copies of a large answer can't fail on their way to the statement, so it is refused here
// (53200) if the node has no room for them.
inline bool has_room_for_row(const RowSet& rows, BytesView value, bool refuses_large_rows) {
  constexpr size_t kStepBytes = 256u << 10, kLargeRowBytes = 512u << 10;
  if (value.size() >= kLargeRowBytes && refuses_large_rows) return false;
  const size_t bytes = rows.bytes() + value.size();
  return bytes / kStepBytes == rows.bytes() / kStepBytes || runtime::has_room_for_message(bytes);
}

inline Verdict give_row(Evaluation& e, RowSet& rows, BytesView key, BytesView value, Timestamp ts) {
  if (!has_room_for_row(rows, value, e.refuses_large_rows)) return e.fail(out_of_memory());
  rows.add(key, value, ts);
  return Verdict::kDone;
}

}  // namespace quorate::range
