#include "sql/catalog/stored_values.h"

#include <algorithm>

#include "values/types/array.h"
#include "values/types/extension_type.h"
#include "values/types/json/json.h"
#include "values/types/numbers/numeric.h"
#include "values/types/ranges/ranges.h"
#include "values/types/search/ts_vector.h"
#include "values/types/text_io.h"
#include "values/types/time/date_time.h"
#include "values/types/user_type.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

// More than types can be nested.
constexpr int kValueDepthMax = 100;

bool is_valid(Oid type, const Datum& value, int depth);

// Takes an element, field or bound of that size from `in`.
bool take_inner(uint64_t type, uint64_t size, BytesView& in, int depth) {
  if (size > in.size() || type > UINT32_MAX) return false;
  const TypeInfo* info = find_type(static_cast<Oid>(type));
  Datum value;
  if (info == nullptr ||
      !decode_value_fast(info->rep, static_cast<Oid>(type), in.substr(0, size), &value))
    return false;
  in.remove_prefix(size);
  return is_valid(static_cast<Oid>(type), value, depth + 1);
}

bool take_nullable(uint64_t type, BytesView& in, int depth) {
  uint64_t size = 0;
  return take_varint(in, size) && (size == 0 || take_inner(type, size - 1, in, depth));
}

bool is_array_of(Oid declared, BytesView in, int depth) {
  uint64_t dimensions = 0, element = 0;
  if (!take_varint(in, dimensions) || dimensions > kArrayDimensionsMax || !take_varint(in, element))
    return false;
  // Arrays of types that are stored alike are cast without a change.
  const TypeInfo *stored = find_type(static_cast<Oid>(element)), *wanted = find_type(declared);
  if (stored == nullptr || (dimensions > 0 && wanted != nullptr && stored->rep != wanted->rep))
    return false;
  uint64_t count = dimensions == 0 ? 0 : 1;
  for (uint64_t i = 0; i < dimensions; ++i) {
    uint64_t length = 0, lower = 0;
    if (!take_varint(in, length) || !take_varint(in, lower) || length > in.size()) return false;
    count *= length;
    if (count > in.size()) return false;
  }
  for (uint64_t i = 0; i < count; ++i)
    if (!take_nullable(element, in, depth)) return false;
  return in.empty();
}

bool is_record(BytesView in, int depth) {
  uint64_t count = 0;
  if (!take_varint(in, count)) return false;
  for (uint64_t i = 0, type = 0; i < count; ++i)
    if (!take_varint(in, type) || !take_nullable(type, in, depth)) return false;
  for (uint64_t i = 0, size = 0; i < count && !in.empty(); ++i) {  // names
    if (!take_varint(in, size) || size > in.size()) return false;
    in.remove_prefix(size);
  }
  return in.empty();
}

bool is_range_of(Oid subtype, BytesView in, int depth) {
  uint64_t stored = 0, cuts = 0;
  if (!take_varint(in, stored) || stored != subtype) return false;
  for (; !in.empty(); ++cuts) {
    const auto place = static_cast<uint8_t>(in.front());
    in.remove_prefix(1);
    if (place == Cut::kFirst || place == Cut::kLast) continue;
    uint64_t size = 0;
    if (place > Cut::kLast || !take_varint(in, size) || !take_inner(subtype, size, in, depth))
      return false;
  }
  return cuts % 2 == 0;
}

bool is_numeric(BytesView in) {
  constexpr uint8_t kNegative = 1, kLastSpecial = 4;
  if (in.empty()) return false;
  const auto form = static_cast<uint8_t>(in.front());
  in.remove_prefix(1);
  if (form > kNegative) return form <= kLastSpecial && in.empty();
  uint64_t scale = 0;
  return take_varint(in, scale) && scale <= kNumericScaleMax;
}

bool is_json(BytesView in) {
  // Functions can build values that are nested deeper than input may be.
  return check_utf8(in).ok() && json_check(in).sqlstate() != sqlstate::kInvalidTextRepresentation;
}

bool is_label(Oid type, BytesView key) {
  const Result<EnumLabels> labels = enum_labels(type);
  // An element or field may name its type only by how it is stored.
  return !labels.ok() || std::ranges::count(**labels, key, &EnumLabel::key) > 0;
}

bool is_in_range(Oid type, int64_t v) {
  switch (type) {
    case oid::kInt2:
      return v == static_cast<int16_t>(v);
    case oid::kInt4:
      return v == static_cast<int32_t>(v);
    case oid::kDate:
      return is_infinite_date(v) || date_in_range(v);
    case oid::kTime:
      return v >= 0 && v <= kMicrosPerDay;
    case oid::kTimestamp:
    case oid::kTimestamptz:
      return is_infinite_timestamp(v) || timestamp_in_range(v);
    default:
      return true;
  }
}

bool is_valid(Oid type, const Datum& value, int depth) {
  type = base_type(type);
  const TypeInfo* info = find_type(type);
  if (info == nullptr || depth > kValueDepthMax) return false;
  if (info->rep == Rep::kInt) return is_in_range(type, value.as_int());
  if (info->rep != Rep::kBytes) return true;
  const BytesView bytes = value.as_bytes();
  if (const size_t width = fixed_value_width(type)) return bytes.size() == width;
  if (is_enum(type)) return is_label(type, bytes);
  if (is_row_type(type)) return is_record(bytes, depth);
  if (info->category == 'A') return is_array_of(element_type(type), bytes, depth);
  if (info->category == 'S') return check_utf8(bytes).ok();
  if (const ExtensionType* own = find_extension_type(type)) return own->is_valid(bytes);
  if (const Oid subtype = range_subtype(type)) return is_range_of(subtype, bytes, depth);
  if (type == oid::kTid) return bytes.size() >= static_cast<size_t>(info->len);
  if (type == oid::kNumeric) return is_numeric(bytes);
  if (type == oid::kJson || type == oid::kJsonb) return is_json(bytes);
  if (type == oid::kInet || type == oid::kCidr)
    return (bytes.size() == 5 || bytes.size() == 17) &&
           static_cast<uint8_t>(bytes.front()) <= 8 * (bytes.size() - 1);
  const TypeOps* ops = find_type_ops(type);
  if (ops == nullptr || ops->send != nullptr) return true;
  if (type == oid::kTsvector || type == oid::kTsquery) {
    const Result<Datum> read = receive_whole(*ops, Type{type, -1}, bytes, IoContext());
    return read.ok() && read->as_bytes() == bytes;
  }
  // Its binary form. Only the length counts: functions can make values that input refuses.
  WireReader in{bytes};
  (void)ops->receive(Type{type, -1}, in, IoContext());
  return !in.overrun && in.rest.empty();
}

}  // namespace

bool is_value_of(Oid type, const Datum& value) {
  return value.is_null() || is_valid(type, value, 0);
}

}  // namespace quorate::sql
