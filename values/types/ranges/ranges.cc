#include "values/types/ranges/ranges.h"

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/array.h"
#include "values/types/hash.h"
#include "values/types/key_encoding.h"
#include "values/types/time/date_time.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

constexpr RangeType kRangeTypes[] = {
    {3904, 4451, oid::kInt4, 3914, 3922},   {3906, 4532, oid::kNumeric, 0, 3924},
    {3908, 4533, oid::kTimestamp, 0, 3929}, {3910, 4534, oid::kTimestamptz, 0, 3930},
    {3912, 4535, oid::kDate, 3915, 3925},   {3926, 4536, oid::kInt8, 3928, 3923},
};

// The OID of a user's range holds twice the place of its subtype here, and one more for an array.
// Frozen; there is room for 64.
constexpr Oid kUserSubtypes[] = {
    oid::kBool,        oid::kInt2,     oid::kInt4,  oid::kInt8,    oid::kFloat4,  oid::kFloat8,
    oid::kNumeric,     oid::kMoney,    oid::kText,  oid::kVarchar, oid::kBpchar,  oid::kName,
    oid::kBytea,       oid::kUuid,     oid::kDate,  oid::kTime,    oid::kTimetz,  oid::kTimestamp,
    oid::kTimestamptz, oid::kInterval, oid::kInet,  oid::kCidr,    oid::kMacaddr, oid::kMacaddr8,
    oid::kBit,         oid::kVarbit,   oid::kPgLsn, oid::kOid};

Oid user_subtype(Oid code) {
  if (code / 2 >= std::size(kUserSubtypes)) return 0;
  return code % 2 == 0 ? kUserSubtypes[code / 2] : array_type(kUserSubtypes[code / 2]);
}

std::weak_ordering order_of_bounds(const Cut& a, const Cut& b) {
  if (a.value.holds_int()) return a.value.as_int() <=> b.value.as_int();
  return (a.order != nullptr ? a.order : b.order)(a.value, b.value) <=> 0;
}

// In a discrete type, after a value is before the next.
Status make_canonical(Oid subtype, Cut* cut) {
  if (cut->place != Cut::kAfter) return {};
  const int64_t v = cut->value.as_int();
  if (subtype == oid::kDate) {
    if (is_infinite_date(v)) return {};
    if (!date_in_range(v + 1))
      return invalid_argument("date out of range", sqlstate::kDatetimeFieldOverflow);
  } else if (v == (subtype == oid::kInt4 ? INT32_MAX : INT64_MAX)) {
    return invalid_argument(format_type(subtype) + " out of range",
                            sqlstate::kNumericValueOutOfRange);
  }
  *cut = {Cut::kBefore, Datum::of_int(v + 1)};
  return {};
}

Cut take_cut(Oid subtype, WireReader& in) {
  Cut cut{static_cast<Cut::Place>(in.number(1)), {}};
  uint64_t size = 0;
  if (cut.finite() && take_varint(in.rest, size))
    cut.value = decode_value(subtype, in.bytes(size))->own();
  if (!cut.value.holds_int()) cut.order = compare_fn(subtype);
  CHECK(!in.overrun);
  return cut;
}

Oid take_subtype(WireReader& in) {
  uint64_t subtype = 0;
  CHECK(take_varint(in.rest, subtype));
  return static_cast<Oid>(subtype);
}

}  // namespace

std::span<const RangeType> range_types() { return kRangeTypes; }

RangeType range_type_of(Oid type) {
  if (is_user_range(type))
    return {type & ~kMultirangeBit, type | kMultirangeBit, user_subtype(type >> 2 & 0x7f), 0, 0};
  for (const RangeType& t : kRangeTypes)
    if (t.range == type || t.multirange == type) return t;
  return {};
}

Oid user_range_over(Oid subtype) {
  for (Oid code = 0; user_subtype(code) != 0; ++code)
    if (user_subtype(code) == subtype) return kRangeBits | code << 2;
  return 0;
}

Oid range_subtype(Oid type) { return range_type_of(stored_as(type)).subtype; }

RangeSet RangeSet::of_type(Oid type) {
  const RangeType row = range_type_of(stored_as(type));
  return {row.subtype, {}, row.canonical != 0};
}

std::weak_ordering Cut::operator<=>(const Cut& o) const {
  count_work(kItemWork);
  if (finite() && o.finite()) {
    if (const auto c = order_of_bounds(*this, o); c != 0) return c;
  }
  return place <=> o.place;
}

RangeSet RangeSet::open(const Datum& v) {
  WireReader in{v.as_bytes()};
  RangeSet set{take_subtype(in), {}};
  while (!in.rest.empty()) {
    count_work(kItemWork);
    Cut first = take_cut(set.subtype, in);
    set.spans.push_back({std::move(first), take_cut(set.subtype, in)});
  }
  return set;
}

Datum RangeSet::to_datum() const {
  Bytes out, value;
  put_varint(subtype, out);
  for (const Span& s : spans) {
    count_work(kItemWork);
    for (const Cut* cut : {&s.lower, &s.upper}) {
      out.push_back(static_cast<char>(cut->place));
      if (!cut->finite()) continue;
      value.clear();
      encode_value(subtype, cut->value, value);
      put_varint(value.size(), out);
      out += value;
    }
  }
  return Datum::of_bytes(out);
}

Status RangeSet::add(Cut from, Cut to) {
  from.order = to.order = compare_fn(subtype);
  if (from.finite() && to.finite() && order_of_bounds(from, to) > 0) {
    return invalid_argument("range lower bound must be less than or equal to range upper bound",
                            sqlstate::kDataException);
  }
  if (from < to && discrete) {
    RETURN_IF_ERROR(make_canonical(subtype, &from));
    RETURN_IF_ERROR(make_canonical(subtype, &to));
  }
  if (from < to) spans.push_back({std::move(from), std::move(to)});
  if (spans.size() <= kSpansMax) return {};
  return resource_exhausted(
      fmt::format("number of ranges in a multirange exceeds the maximum allowed ({})", kSpansMax));
}

Status RangeSet::add_all(const Datum& v) {
  RangeSet other = open(v);
  subtype = other.subtype;
  for (Span& s : other.spans) RETURN_IF_ERROR(add(std::move(s.lower), std::move(s.upper)));
  return {};
}

void RangeSet::normalize() {
  std::stable_sort(spans.begin(), spans.end());
  size_t kept = 0;
  for (Span& s : spans) {
    if (kept == 0 || spans[kept - 1].upper < s.lower) {
      spans[kept++] = std::move(s);
      continue;
    }
    // Of equal bounds, such as 1.0 and 1.00, the later one stays.
    Span& last = spans[kept - 1];
    last = {std::min(s.lower, last.lower), std::max(s.upper, last.upper)};
  }
  spans.resize(kept);
}

Result<Datum> construct_range(Oid type, std::span<const Datum> a) {
  if (a.size() > 2 && a[2].is_null())
    return invalid_argument("range constructor flags argument must not be null",
                            sqlstate::kDataException);
  const std::string_view flags = a.size() > 2 ? a[2].as_bytes() : "[)";
  if (flags != "[]" && flags != "[)" && flags != "(]" && flags != "()") {
    return invalid_argument("invalid range bound flags", sqlstate::kSyntaxError)
        .with_hint("Valid values are \"[]\", \"[)\", \"(]\", and \"()\".");
  }
  RangeSet set = RangeSet::of_type(type);
  RETURN_IF_ERROR(set.add(Cut::lower(a[0], flags[0] == '['), Cut::upper(a[1], flags[1] == ']')));
  return set.to_datum();
}

Result<Datum> construct_multirange(Oid type, std::span<const Datum> a) {
  const Array ranges = a.empty() ? Array() : Array::open(a[0]);
  if (ranges.dimensions.size() > 1) {
    return invalid_argument("multiranges cannot be constructed from multidimensional arrays",
                            sqlstate::kCardinalityViolation);
  }
  RangeSet set = RangeSet::of_type(type);
  for (const Datum& range : ranges.values) {
    if (range.is_null())
      return invalid_argument("multirange values cannot contain null members",
                              sqlstate::kNullValueNotAllowed);
    RETURN_IF_ERROR(set.add_all(range));
  }
  set.normalize();
  return set.to_datum();
}

int range_compare(const Datum& a, const Datum& b) {
  WireReader x{a.as_bytes()}, y{b.as_bytes()};
  const Oid subtype = take_subtype(x);
  take_subtype(y);
  while (!x.rest.empty() && !y.rest.empty()) {
    if (const auto c = take_cut(subtype, x) <=> take_cut(subtype, y); c != 0) return c < 0 ? -1 : 1;
  }
  return int{y.rest.empty()} - int{x.rest.empty()};
}

uint64_t range_hash(const Datum& v) { return hash_bytes(range_to_key(v)); }

// Each cut is its value as a key, with a missing bound as a null, and then its place.
Bytes range_to_key(const Datum& v) {
  WireReader in{v.as_bytes()};
  const Oid subtype = take_subtype(in);
  Bytes key;
  while (!in.rest.empty()) {
    const Cut cut = take_cut(subtype, in);
    encode_key(Type{subtype}, cut.value, false, cut.place == Cut::kFirst, key);
    key.push_back(static_cast<char>(cut.place));
  }
  return key;
}

bool range_from_key(Oid type, BytesView key, Datum* out) {
  RangeSet set{range_subtype(type), {}};
  WireReader in{key};
  const auto take = [&](bool first, Cut* cut) {
    if (!decode_key(Type{set.subtype}, in.rest, false, first, &cut->value).ok()) return false;
    cut->place = static_cast<Cut::Place>(in.number(1));
    return !in.overrun && (cut->value.is_null() ? cut->place == (first ? Cut::kFirst : Cut::kLast)
                                                : cut->finite());
  };
  while (!in.rest.empty()) {
    RangeSet::Span& s = set.spans.emplace_back();
    if (!take(true, &s.lower) || !take(false, &s.upper)) return false;
  }
  *out = set.to_datum();
  return true;
}

}  // namespace quorate::sql
