// Finds and reads the fields of stored rows and index entries without knowing their SQL types. The
// bytes are drawn in sql/catalog/row_codec.cc, values/types/value_encoding.h and
// values/types/key_encoding.h. Each function checks its input, and gives false for what it can't read.
#pragma once

#include <bit>
#include <cstring>

#include "range/scan_program.h"

namespace quorate::range {

// Keeps a scaled coefficient within 128 bits.
inline constexpr uint32_t kStoredScaleMax = 18;

// coefficient * 10^-scale
struct StoredNumber {
  int64_t coefficient;
  uint32_t scale;
};

// Up to 8 bytes as a little-endian number. Memory may be read from `floor` on.
inline uint64_t load_short_field(BytesView field, const char* floor) {
  uint64_t bits = 0;
  const char* const end = field.data() + field.size();
  if (end - floor >= 8 && !field.empty()) {
    std::memcpy(&bits, end - 8, 8);
    return bits >> (64 - 8 * field.size());
  }
  field.copy(reinterpret_cast<char*>(&bits), field.size());
  return bits;
}

// A zigzag varint.
inline bool read_stored_integer(BytesView field, const char* floor, StoredNumber* out) {
  if (field.empty() || field.size() > 10) return false;
  uint64_t bits = load_short_field(field.substr(0, 8), floor);
  bits = (bits & 0x007f007f007f007f) | (bits & 0x7f007f007f007f00) >> 1;
  bits = (bits & 0x00003fff00003fff) | (bits & 0x3fff00003fff0000) >> 2;
  bits = (bits & 0x000000000fffffff) | (bits & 0x0fffffff00000000) >> 4;
  for (size_t i = 8; i < field.size(); ++i)
    bits |= (static_cast<uint64_t>(field[i]) & 0x7f) << (7 * i);
  *out = {static_cast<int64_t>((bits >> 1) ^ -(bits & 1)), 0};
  return true;
}

// False for NaN, infinities and coefficients above 63 bits.
inline bool read_stored_decimal(BytesView field, const char* floor, StoredNumber* out) {
  if (field.size() < 2 || field.size() > 10) return false;
  const auto sign = static_cast<uint8_t>(field[0]), scale = static_cast<uint8_t>(field[1]);
  field.remove_prefix(2);
  const auto magnitude = static_cast<int64_t>(load_short_field(field, floor));
  if (sign > 1 || scale > kStoredScaleMax || magnitude < 0) return false;
  *out = {sign == 0 ? magnitude : -magnitude, scale};
  return true;
}

// As an integer that sorts like the float does in SQL: -0 equals 0, and NaN is the greatest.
bool read_stored_float(BytesView field, StoredNumber* out);

// The inverse of read_stored_integer() or read_stored_decimal(). Gives the size, at most 10.
size_t write_stored_number(ValueForm form, StoredNumber number, char* out);

// A field that is found but not read yet.
struct FoundField {
  BytesView bytes;
  bool is_null = false;
};

// The last field of `path` (range/scan_program.h), without its tag and its terminator.
bool find_key_field(BytesView key, BytesView path, FoundField* out);
// Of a field of the kind kWordField.
int64_t read_key_word(BytesView field, bool descending);
// Of the kinds kByteField and kStringField. The result lies in the field, or else in `*room`.
BytesView read_key_bytes(BytesView field, char kind, Bytes* room);
inline bool is_descending_field(char kind) { return kind < 'a'; }
inline char ascending_field(char kind) { return static_cast<char>(kind | 0x20); }

// The primary key's columns in the value of an entry of a unique index.
bool find_row_key(BytesView entry, BytesView* out);
// One of the columns that the value of an index entry holds.
bool find_entry_field(BytesView entry, bool after_row_key, uint64_t ordinal, FoundField* out);

// A row's value in which the `unused` slots (see ScanProgram) are null or left out. It has no xmin.
bool narrow_row(BytesView value, uint64_t unused, Bytes* out);

}  // namespace quorate::range
