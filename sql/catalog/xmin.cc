#include "sql/catalog/xmin.h"

#include "base/crc32c.h"
#include "range/row_view.h"

namespace quorate::sql {

BytesView behind_columns(BytesView value) {
  range::RowView view;
  if (!view.parse(value)) return {};
  BytesView last(view.data, view.data);
  if (view.count > 0 && !view.bytes(static_cast<uint32_t>(view.count - 1), &last)) return {};
  return value.substr(static_cast<size_t>(last.data() - value.data()) + last.size());
}

namespace {

// PostgreSQL reserves the lower ones, and clients keep the number in a signed integer.
uint32_t xmin_of_bits(uint32_t bits) {
  constexpr uint32_t kLeast = 3, kGreatest = INT32_MAX;
  return kLeast + bits % (kGreatest - kLeast + 1);
}

}  // namespace

void append_xmin(TxnId writer, Bytes* value) {
  char bytes[kXminBytes];
  for (size_t i = 0; i < kXminBytes; ++i) bytes[i] = static_cast<char>(writer.low >> (8 * i));
  value->append(bytes, kXminBytes);
}

uint32_t xmin_of(BytesView value) {
  const BytesView stored = behind_columns(value);
  uint32_t bits = 0;
  if (stored.size() == kXminBytes || stored.size() == kXminBytes + sizeof(RowNote)) {
    for (size_t i = kXminBytes; i-- > 0;) bits = bits << 8 | static_cast<uint8_t>(stored[i]);
  } else {
    bits = crc32c(value);
  }
  return xmin_of_bits(bits);
}

uint32_t xmin_of(TxnId writer) { return xmin_of_bits(static_cast<uint32_t>(writer.low)); }

RowNote row_note_of(BytesView value) {
  const bool has_one = behind_columns(value).size() == kXminBytes + sizeof(RowNote);
  return has_one ? static_cast<RowNote>(value.back()) : RowNote::kNone;
}

}  // namespace quorate::sql
