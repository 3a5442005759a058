#include "range/eval/stored_fields.h"

#include <algorithm>
#include <cmath>

#include "range/row_view.h"

namespace quorate::range {
namespace {

constexpr char kFieldHasValue = 1, kIndexEntryFormat = 1;
constexpr size_t kNoFieldSize = BytesView::npos;

bool take_field_size(BytesView& in, uint64_t* out) {
  *out = 0;
  for (int shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(in.front());
    in.remove_prefix(1);
    *out |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

size_t write_field_varint(uint64_t bits, char* out) {
  size_t size = 0;
  for (; bits >= 0x80; bits >>= 7) out[size++] = static_cast<char>(bits | 0x80);
  out[size] = static_cast<char>(bits);
  return size + 1;
}

// With its terminator, 00 01. A zero inside it is followed by ff.
size_t size_of_key_string(BytesView in, char flip) {
  for (size_t at = in.find(flip); at != BytesView::npos && at + 1 < in.size();
       at = in.find(flip, at + 2)) {
    if (in[at + 1] == (flip ^ 1)) return at + 2;
  }
  return kNoFieldSize;
}

// A class, and for a number other than zero an exponent of four bytes, digits and a terminator.
size_t size_of_key_decimal(BytesView in, char flip) {
  constexpr char kNegative = 2, kPositive = 4;
  if (in.empty()) return kNoFieldSize;
  const char kind = static_cast<char>(in.front() ^ flip);
  if (kind != kNegative && kind != kPositive) return 1;
  const size_t end = in.find(static_cast<char>(kind == kNegative ? ~flip : flip), 5);
  return end == BytesView::npos ? kNoFieldSize : end + 1;
}

size_t size_of_key_field(BytesView in, char kind) {
  const char flip = is_descending_field(kind) ? '\xff' : '\0';
  switch (ascending_field(kind)) {
    case kWordField:
      return 8;
    case kByteField:
      return 1;
    case kStringField:
      return size_of_key_string(in, flip);
    case kDecimalField:
      return size_of_key_decimal(in, flip);
    default:
      return kNoFieldSize;
  }
}

}  // namespace

bool read_stored_float(BytesView field, StoredNumber* out) {
  double value = 0;
  if (field.size() == sizeof(float)) {
    float narrow = 0;
    std::memcpy(&narrow, field.data(), sizeof narrow);
    value = narrow;
  } else if (field.size() == sizeof value) {
    std::memcpy(&value, field.data(), sizeof value);
  } else {
    return false;
  }
  const int64_t magnitude = std::bit_cast<int64_t>(value) & INT64_MAX;
  *out = {std::isnan(value) ? INT64_MAX : value < 0 ? -magnitude : magnitude, 0};
  return true;
}

size_t write_stored_number(ValueForm form, StoredNumber number, char* out) {
  const auto bits = static_cast<uint64_t>(number.coefficient);
  const bool negative = number.coefficient < 0;
  if (form == ValueForm::kInteger)
    return write_field_varint(negative ? ~(bits << 1) : bits << 1, out);
  size_t size = 0;
  out[size++] = negative ? 1 : 0;
  out[size++] = static_cast<char>(number.scale);
  for (uint64_t rest = negative ? -bits : bits; rest != 0; rest >>= 8)
    out[size++] = static_cast<char>(rest);
  return size;
}

bool find_key_field(BytesView key, BytesView path, FoundField* out) {
  for (const char kind : path) {
    if (key.empty()) return false;
    out->is_null = key.front() != kFieldHasValue;
    key.remove_prefix(1);
    const size_t size = out->is_null ? 0 : size_of_key_field(key, kind);
    if (size > key.size()) return false;
    const bool is_terminated = size > 0 && ascending_field(kind) == kStringField;
    out->bytes = BytesView(key.data(), is_terminated ? size - 2 : size);
    key.remove_prefix(size);
  }
  return !path.empty();
}

int64_t read_key_word(BytesView field, bool descending) {
  uint64_t bits = 0;
  std::memcpy(&bits, field.data(), sizeof bits);
  bits = __builtin_bswap64(descending ? ~bits : bits);
  return static_cast<int64_t>(bits ^ uint64_t{1} << 63);
}

BytesView read_key_bytes(BytesView field, char kind, Bytes* room) {
  const bool descending = is_descending_field(kind);
  const bool escapes = ascending_field(kind) == kStringField;
  if (!descending && (!escapes || field.find('\0') == BytesView::npos)) return field;
  room->clear();
  for (size_t i = 0; i < field.size(); ++i) {
    room->push_back(static_cast<char>(descending ? ~field[i] : field[i]));
    if (escapes && room->back() == '\0') ++i;
  }
  return *room;
}

bool find_row_key(BytesView entry, BytesView* out) {
  uint64_t size = 0;
  if (!entry.starts_with(kIndexEntryFormat)) return false;
  entry.remove_prefix(1);
  if (!take_field_size(entry, &size) || size > entry.size()) return false;
  *out = entry.substr(0, size);
  return true;
}

bool find_entry_field(BytesView entry, bool after_row_key, uint64_t ordinal, FoundField* out) {
  if (!entry.starts_with(kIndexEntryFormat)) return false;
  BytesView passed = entry.substr(0, 1);
  if (after_row_key && !find_row_key(entry, &passed)) return false;
  entry.remove_prefix(static_cast<size_t>(passed.data() + passed.size() - entry.data()));
  for (uint64_t at = 0;; ++at) {
    uint64_t size = 0;  // 0 for null, else one more than the field's
    if (!take_field_size(entry, &size) || size > entry.size() + 1) return false;
    *out = {entry.substr(0, size == 0 ? 0 : size - 1), size == 0};
    if (at == ordinal) return true;
    entry.remove_prefix(out->bytes.size());
  }
}

bool narrow_row(BytesView value, uint64_t unused, Bytes* out) {
  RowView row;
  if (!row.parse(value)) return false;
  const auto is_used = [unused](uint32_t slot) { return (unused >> std::min(slot, 63u) & 1) == 0; };
  // The slots after the last used one need no place.
  const uint64_t count =
      is_used(63) ? row.count : std::min<uint64_t>(row.count, std::bit_width(~unused));
  out->resize(value.size());
  char* const nulls = out->data() + 1 + write_field_varint(count, out->data() + 1);
  char* const offsets = nulls + (count + 7) / 8;
  char* const data = offsets + count * row.width;
  out->front() = value.front();
  std::fill(nulls, offsets, '\0');
  size_t end = 0;
  for (uint32_t slot = 0; slot < count; ++slot) {
    if (BytesView bytes; is_used(slot) && (!row.is_null(slot) || row.is_reference(slot))) {
      if (!row.bytes(slot, &bytes) || end + bytes.size() > row.data_size) return false;
      end += bytes.copy(data + end, bytes.size());
    }
    if (!is_used(slot) || row.is_null(slot))
      nulls[slot / 8] = static_cast<char>(nulls[slot / 8] | 1 << (slot % 8));
    for (size_t i = 0; i < row.width; ++i)
      offsets[slot * row.width + i] = static_cast<char>(end >> (8 * i));
  }
  out->resize(static_cast<size_t>(data - out->data()) + end);
  return true;
}

}  // namespace quorate::range
