#include "values/types/key_encoding.h"

#include <algorithm>

#include "base/ordered_encoding.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/array.h"
#include "values/types/compare.h"
#include "values/types/extension_type.h"
#include "values/types/json/json_key.h"
#include "values/types/numbers/numeric.h"
#include "values/types/ranges/ranges.h"
#include "values/types/record.h"
#include "values/types/search/ts_vector.h"
#include "values/types/text/collation.h"
#include "values/types/time/interval.h"
#include "values/types/user_type.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

constexpr char kNullFirst = 0, kValue = 1, kNullLast = 2;
// In a list of array elements; the elements' own tags are kValue and kNullLast.
constexpr char kListEnd = 0;
constexpr char kRowEnd = 3;  // stands for any number of nulls

Status damaged() { return corruption("invalid key encoding"); }

// As put_ordered_bytes(), in steps between which the statement may pause.
void put_counted_bytes(BytesView bytes, Bytes& out) {
  constexpr size_t kStepBytes = 64u << 10, kTerminatorBytes = 2;
  for (; bytes.size() > kStepBytes; bytes.remove_prefix(kStepBytes)) {
    count_work(kByteWork * kStepBytes);
    put_ordered_bytes(bytes.substr(0, kStepBytes), out);
    out.resize(out.size() - kTerminatorBytes);
  }
  put_ordered_bytes(bytes, out);
}

void put_interval(const Datum& v, Bytes& out) {
  __int128 length = Interval::from_datum(v).length();
  put_ordered_i64(static_cast<int64_t>(length >> 64), out);
  put_ordered_u64(static_cast<uint64_t>(length), out);
}

bool take_interval(BytesView& in, bool descending, Datum* out) {
  int64_t high = 0;
  uint64_t low = 0;
  if (!take_ordered_i64(in, high, descending) || !take_ordered_u64(in, low, descending))
    return false;
  __int128 length = static_cast<__int128>(high) << 64 | low;
  // What is more than that many months stands in days, and then in microseconds.
  constexpr __int128 kMost = INT32_MAX, kLeast = INT32_MIN;
  const __int128 days = length / kMicrosPerDay;
  const __int128 months = std::clamp(days / 30, kLeast, kMost);
  const __int128 rest = std::clamp(days - months * 30, kLeast, kMost);
  const __int128 micros = length - (months * 30 + rest) * kMicrosPerDay;
  if (micros > INT64_MAX || micros < INT64_MIN) return false;
  Interval v;
  v.months = static_cast<int32_t>(months);
  v.days = static_cast<int32_t>(rest);
  v.micros = static_cast<int64_t>(micros);
  *out = v.to_datum();
  return true;
}

void put_timetz(const Datum& v, Bytes& out) {
  int64_t micros = 0;
  int32_t zone = 0;
  BytesView b = v.as_bytes();
  std::memcpy(&micros, b.data(), 8);
  std::memcpy(&zone, b.data() + 8, 4);
  put_ordered_i64(micros + zone * kMicrosPerSecond, out);
  put_ordered_i64(zone, out);
}

bool take_timetz(BytesView& in, bool descending, Datum* out) {
  int64_t utc = 0, zone = 0;
  if (!take_ordered_i64(in, utc, descending) || !take_ordered_i64(in, zone, descending))
    return false;
  // A POSIX zone or AT TIME ZONE may give any offset. No time of day lies days away from it.
  if (zone < INT32_MIN || zone > INT32_MAX) return false;
  const int64_t offset = zone * kMicrosPerSecond;
  if (utc < offset - 3 * kMicrosPerDay || utc > offset + 3 * kMicrosPerDay) return false;
  int64_t micros = utc - offset;
  auto zone32 = static_cast<int32_t>(zone);
  char b[12];
  std::memcpy(b, &micros, 8);
  std::memcpy(b + 8, &zone32, 4);
  *out = Datum::of_bytes({b, 12});
  return true;
}

void put_ascending(Oid type, const Collation* order, const Datum& v, Bytes& out);

bool is_text_key(Oid type) {
  return type == oid::kText || type == oid::kVarchar || type == oid::kName ||
         type == oid::kBpchar || find_collated_extension_type(type) != nullptr;
}

void put_array(const Collation* order, const Datum& v, Bytes& out) {
  Array a = Array::open(v);
  for (const Datum& e : a.values) encode_key(Type{a.element, -1, order}, e, false, false, out);
  out.push_back(kListEnd);
  put_ordered_u8(static_cast<uint8_t>(a.dimensions.size()), out);
  for (const ArrayDimension& d : a.dimensions) {
    put_ordered_i64(d.length, out);
    put_ordered_i64(d.lower, out);
  }
}

void put_row_key(const Collation* order, const Datum& v, Bytes& out) {
  std::vector<RecordField> fields = open_record(v);
  while (!fields.empty() && fields.back().value.is_null()) fields.pop_back();
  for (size_t i = 0; i < fields.size(); ++i) {
    const RecordField& f = fields[i];
    out.push_back(f.value.is_null() ? kNullLast : kValue);
    if (f.value.is_null()) continue;
    put_ordered_u32(f.type, out);
    put_ascending(f.type, order != nullptr ? order->field(i) : nullptr, f.value, out);
  }
  out.push_back(kRowEnd);
}

void put_ascending(Oid type, const Collation* order, const Datum& v, Bytes& out) {
  type = stored_as(type);
  const TypeInfo& t = type_info(type);
  switch (t.rep) {
    case Rep::kBool:
      return put_ordered_u8(v.as_bool() ? 1 : 0, out);
    case Rep::kInt:
      return put_ordered_i64(v.as_int(), out);
    case Rep::kDouble:
      return put_ordered_double(v.as_double(), out);
    case Rep::kBytes:
      break;
  }
  if (order != nullptr && is_text_key(type))
    return put_counted_bytes(collated_key(type, *order, v), out);
  switch (type) {
    case oid::kBpchar:
      return put_counted_bytes(without_trailing_blanks(v.as_bytes()), out);
    case oid::kNumeric:
      return numeric_encode_key(v.as_bytes(), out);
    case oid::kJsonb:
      return jsonb_encode_key(v.as_bytes(), out);
    case oid::kInterval:
      return put_interval(v, out);
    case oid::kTimetz:
      return put_timetz(v, out);
    default:
      break;
  }
  if (is_row_type(type)) return put_row_key(order, v, out);
  if (t.category == 'A') return put_array(order, v, out);
  if (const TypeOps* ops = find_type_ops(type); ops != nullptr && ops->to_key != nullptr)
    return put_counted_bytes(ops->to_key(v), out);
  put_counted_bytes(v.as_bytes(), out);
}

bool take_array(Oid type, const Collation* order, BytesView& in, bool descending, Datum* out) {
  // The complement of a descending array reaches into its elements, so it is undone as a whole:
  // elements are read from a copy, and what they used is taken off the input.
  Bytes plain(in);
  if (descending) invert_from(0, plain);
  BytesView rest = plain;
  Array a;
  a.element = element_type(type);
  for (;;) {
    if (rest.empty()) return false;
    if (rest[0] == kListEnd) break;
    Datum e;
    if (!decode_key(Type{a.element, -1, order}, rest, false, false, &e).ok()) return false;
    a.values.push_back(e.own());
  }
  rest.remove_prefix(1);
  uint8_t dimensions = 0;
  if (!take_ordered_u8(rest, dimensions) || dimensions > kArrayDimensionsMax) return false;
  uint64_t count = dimensions == 0 ? 0 : 1;
  for (int i = 0; i < dimensions; ++i) {
    int64_t length = 0, lower = 0;
    if (!take_ordered_i64(rest, length) || !take_ordered_i64(rest, lower)) return false;
    if (length < 1 || length > kArrayElementsMax || lower != static_cast<int32_t>(lower))
      return false;
    count *= static_cast<uint64_t>(length);
    if (count > a.values.size()) return false;
    a.dimensions.push_back({static_cast<int32_t>(length), static_cast<int32_t>(lower)});
  }
  if (count != a.values.size()) return false;
  in.remove_prefix(in.size() - rest.size());
  *out = a.to_datum();
  return true;
}

bool take_value(Oid type, const Collation* order, BytesView& in, bool descending, Datum* out);

bool take_row_key(BytesView& in, bool descending, Datum* out) {
  Bytes plain(in);
  if (descending) invert_from(0, plain);
  std::vector<Oid> types;
  std::vector<Datum> values;
  BytesView rest = plain;
  for (uint8_t tag = 0; take_ordered_u8(rest, tag);) {
    if (tag == kRowEnd) {
      in.remove_prefix(in.size() - rest.size());
      *out = make_record(types, values);
      return true;
    }
    Oid& type = types.emplace_back(oid::kUnknown);
    Datum& value = values.emplace_back();
    if (tag == kNullLast) continue;
    if (!take_ordered_u32(rest, type) || find_type(type) == nullptr ||
        !take_value(type, nullptr, rest, false, &value))
      break;
  }
  return false;
}

bool take_value(Oid type, const Collation* order, BytesView& in, bool descending, Datum* out) {
  type = stored_as(type);
  const TypeInfo& t = type_info(type);
  switch (t.rep) {
    case Rep::kBool: {
      uint8_t v = 0;
      if (!take_ordered_u8(in, v)) return false;
      if (descending) v = static_cast<uint8_t>(~v);
      if (v > 1) return false;
      *out = Datum::of_bool(v != 0);
      return true;
    }
    case Rep::kInt: {
      int64_t v = 0;
      if (!take_ordered_i64(in, v, descending)) return false;
      *out = Datum::of_int(v);
      return true;
    }
    case Rep::kDouble: {
      double v = 0;
      if (!take_ordered_double(in, v, descending)) return false;
      *out = Datum::of_double(v);
      return true;
    }
    case Rep::kBytes:
      break;
  }
  switch (type) {
    case oid::kNumeric:
      return numeric_decode_key(in, descending ? 0xff : 0, out);
    case oid::kJsonb:
      return jsonb_decode_key(in, descending, out);
    case oid::kInterval:
      return take_interval(in, descending, out);
    case oid::kTimetz:
      return take_timetz(in, descending, out);
    default:
      break;
  }
  if (is_row_type(type)) return take_row_key(in, descending, out);
  if (t.category == 'A') return take_array(type, order, in, descending, out);
  Bytes bytes;
  if (!take_ordered_bytes(in, bytes, descending)) return false;
  if (order != nullptr && is_text_key(type)) {
    const std::optional<BytesView> text = order->text_of_sort_key(bytes);
    if (text) *out = Datum::of_bytes(*text);
    return text.has_value();
  }
  if (const TypeOps* ops = find_type_ops(type); ops != nullptr && ops->from_key != nullptr)
    return ops->from_key(type, bytes, out);
  if (size_t width = fixed_value_width(type); width != 0 && bytes.size() != width) return false;
  *out = Datum::of_bytes(bytes);
  return true;
}

}  // namespace

bool can_be_key(Oid type) {
  // The OID of a domain over an array of a user type does not tell the elements' type.
  if (is_domain(type)) return !is_user_array(stored_as(type)) && can_be_key(base_type(type));
  if (is_composite(type)) {
    const Result<RowFields> fields = composite_fields(type);
    return fields.ok() &&
           std::ranges::all_of(*fields, [](const RowField& f) { return can_be_key(f.type.oid); });
  }
  const TypeInfo* t = find_type(type);
  if (t == nullptr || t->is_pseudo() || type == oid::kAclItem) return false;
  if (t->category == 'A') return can_be_key(element_type(type));
  return compare_fn(type) != nullptr;
}

bool key_is_exact(Oid type) {
  type = stored_as(type);
  if (is_row_type(type)) return false;
  const TypeInfo& t = type_info(type);
  if (t.category == 'A') return key_is_exact(element_type(type));
  if (const Oid subtype = range_subtype(type)) return key_is_exact(subtype);
  if (const ExtensionType* own = find_extension_type(type)) return own->ops.to_key == nullptr;
  return type != oid::kNumeric && type != oid::kBpchar && type != oid::kInterval &&
         type != oid::kJsonb && type != oid::kTsquery && t.rep != Rep::kDouble;
}

Bytes collated_key(Oid type, const Collation& order, const Datum& v) {
  Bytes key;
  if (const ExtensionType* own = find_collated_extension_type(type))
    order.append_sort_key(own->collated_text(v, folding_of(&order)), key);
  else
    order.append_sort_key(
        type == oid::kBpchar ? without_trailing_blanks(v.as_bytes()) : v.as_bytes(), key);
  return key;
}

bool key_is_exact(Type type) {
  return key_is_exact(type.oid) && (type.order == nullptr || type.order->equality() == nullptr);
}

void encode_key(Type type, const Datum& v, bool descending, bool nulls_first, Bytes& out) {
  count_work(kItemWork);
  if (v.is_null()) {
    out.push_back(nulls_first ? kNullFirst : kNullLast);
    return;
  }
  out.push_back(kValue);
  size_t start = out.size();
  if (type.oid == oid::kInt4 || type.oid == oid::kInt8)  // most keys: no look at the type's entry
    put_ordered_i64(v.as_int(), out);
  else
    put_ascending(type.oid, type.order, v, out);
  if (descending) invert_from(start, out);
}

Status decode_key(Type type, BytesView& in, bool descending, bool nulls_first, Datum* out) {
  if (in.empty()) return damaged();
  char tag = in[0];
  in.remove_prefix(1);
  if (tag == (nulls_first ? kNullFirst : kNullLast)) {
    *out = Datum::null();
    return {};
  }
  if (tag != kValue || !take_value(type.oid, type.order, in, descending, out)) return damaged();
  return {};
}

Status skip_key(Type type, BytesView& in, bool descending) {
  if (in.empty()) return damaged();
  if (in[0] != kValue) {
    in.remove_prefix(1);
    return {};
  }
  Datum ignored;
  return decode_key(Type{type.oid}, in, descending, false, &ignored);  // a sort key is bytes too
}

}  // namespace quorate::sql
