// The system column xmin: a number that the writing transaction puts behind a row's columns
// (docs/decisions/0052-xmin.md; safety: row-version).
#pragma once

#include "base/bytes.h"
#include "base/ids.h"

namespace quorate::sql {

inline constexpr size_t kXminBytes = 4;

// What follows the last slot in the value of a primary entry.
BytesView behind_columns(BytesView value);
// To such a value.
void append_xmin(TxnId writer, Bytes* value);
// From 3 to 2^31 - 1. For a value that has none, it is a checksum of the value.
uint32_t xmin_of(BytesView value);
// That of the rows which the transaction writes.
uint32_t xmin_of(TxnId writer);

// How a change stream learns of a row version. A row of a published table has this byte behind its
// xmin. Frozen: on disk.
enum class RowNote : char {
  kNone = 0,          // not stored. The stream sends its net change
  kRecorded = 'r',    // it is in its transaction's change record
  kSoleChange = 's',  // it is its transaction's only change to a published table
};
// Right after append_xmin().
inline void append_row_note(RowNote note, Bytes* value) {
  value->push_back(static_cast<char>(note));
}
// Of a value that has one.
inline void set_row_note(RowNote note, Bytes* value) { value->back() = static_cast<char>(note); }
RowNote row_note_of(BytesView value);

}  // namespace quorate::sql
