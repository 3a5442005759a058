#include "values/types/extended/ranges.h"

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/date_time.h"
#include "values/types/hash.h"
#include "values/types/key_encoding.h"
#include "values/types/numeric.h"
#include "values/types/value_encoding.h"

namespace quorate::sql {
namespace {

constexpr RangeType kRangeTypes[] = {
    {3904, 4451, oid::kInt4, 3914, 3922},   {3906, 4532, oid::kNumeric, 0, 3924},
    {3908, 4533, oid::kTimestamp, 0, 3929}, {3910, 4534, oid::kTimestamptz, 0, 3930},
    {3912, 4535, oid::kDate, 3915, 3925},   {3926, 4536, oid::kInt8, 3928, 3923},
};

// Every subtype but numeric is an integer.
std::weak_ordering order_of_bounds(const Datum& a, const Datum& b) {
  return a.holds_int() ? a.as_int() <=> b.as_int()
                       : numeric_compare(a.as_bytes(), b.as_bytes()) <=> 0;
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

RangeType range_type_by(Oid RangeType::* column, Oid type) {
  for (const RangeType& t : kRangeTypes)
    if (t.*column == type) return t;
  return {};
}

Oid range_subtype(Oid type) {
  type = stored_as(type);
  for (const RangeType& t : kRangeTypes)
    if (t.range == type || t.multirange == type) return t.subtype;
  return 0;
}

std::weak_ordering Cut::operator<=>(const Cut& o) const {
  count_work(kItemWork);
  if (finite() && o.finite()) {
    if (const auto c = order_of_bounds(value, o.value); c != 0) return c;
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
  if (from.finite() && to.finite() && order_of_bounds(from.value, to.value) > 0) {
    return invalid_argument("range lower bound must be less than or equal to range upper bound",
                            sqlstate::kDataException);
  }
  if (from < to && range_type_by(&RangeType::subtype, subtype).canonical != 0) {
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
