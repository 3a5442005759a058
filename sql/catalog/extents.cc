#include "sql/catalog/extents.h"

#include <algorithm>

#include "values/types/geometry/shapes.h"
#include "values/types/key_encoding.h"
#include "values/types/network/inet.h"
#include "values/types/numbers/numeric.h"
#include "values/types/ranges/ranges.h"

namespace quorate::sql {
namespace {

constexpr __int128 kMiddleCoordinate = __int128{1} << 63;
// Decimals of so many digits are several doubles apart.
constexpr size_t kDistinctDigits = 15;

uint64_t clamped_coordinate(__int128 at) {
  return static_cast<uint64_t>(std::clamp<__int128>(at, 1, UINT64_MAX));
}

// The first 8 bytes of its key.
uint64_t key_coordinate(Oid type, const Datum& value) {
  Bytes key;
  encode_key(Type{type}, value, false, false, key);
  key.resize(1 + sizeof(uint64_t));
  BytesView rest = BytesView(key).substr(1);
  uint64_t out = 0;
  take_ordered_u64(rest, out);
  return out;
}

uint64_t double_coordinate(double value) {
  return key_coordinate(oid::kFloat8, Datum::of_double(value));
}

// `inward`: 1 for a lower bound, -1 for an upper one.
__int128 numeric_coordinate(const Datum& value, int inward, bool open) {
  std::string text = Numeric::from_datum(value).to_string();
  const double near = std::strtod(text.c_str(), nullptr);
  std::erase_if(text, [](char c) { return c == '.' || c == '-'; });
  const size_t first = text.find_first_not_of('0');
  const bool exact = first == text.npos ||
                     (std::isnormal(near) && text.find_last_not_of('0') - first < kDistinctDigits);
  return __int128{double_coordinate(near)} + (!exact ? -inward : open ? inward : 0);
}

__int128 bound_coordinate(Oid type, const Datum& value, int inward, bool open) {
  switch (type) {
    case oid::kInt2:
    case oid::kInt4:
    case oid::kInt8:
    case oid::kDate:
    case oid::kTime:
    case oid::kTimestamp:
    case oid::kTimestamptz:
      return kMiddleCoordinate + __int128{2} * value.as_int() + (open ? inward : 0);
    case oid::kNumeric:
      return numeric_coordinate(value, inward, open);
    case oid::kFloat4:
    case oid::kFloat8:
      return __int128{key_coordinate(type, value)} - (open && inward < 0 ? 1 : 0);
    default:
      return can_be_key(type) ? key_coordinate(type, value) : 1;
  }
}

Extent range_extent(const Datum& value) {
  const RangeSet set = RangeSet::open(value);
  if (set.empty()) return kEmptyExtent;
  Extent out{1, UINT64_MAX};
  if (const Cut& cut = set.lower(); cut.finite())
    out.low =
        clamped_coordinate(bound_coordinate(set.subtype, cut.value, 1, cut.place == Cut::kAfter));
  if (const Cut& cut = set.upper(); cut.finite())
    out.high =
        clamped_coordinate(bound_coordinate(set.subtype, cut.value, -1, cut.place == Cut::kBefore));
  return out;
}

// IPv6 goes by its first 64 bits.
Extent network_extent(const Datum& value) {
  const Inet network = Inet::open(value).network();
  const int dropped = std::max(0, network.width - 64);
  return {
      clamped_coordinate(static_cast<uint64_t>(network.address >> dropped)),
      clamped_coordinate(static_cast<uint64_t>((network.address | network.hostmask()) >> dropped))};
}

// With room for the tolerance of the operators, and for their rounding.
Extent shape_side(double low, double high) {
  const double margin = kShapeEpsilon + 1e-12 * (std::abs(low) + std::abs(high));
  if (!std::isfinite(margin) || low > high) return {1, UINT64_MAX};
  return {double_coordinate(low - margin), double_coordinate(high + margin)};
}

}  // namespace

ExtentKind extent_kind(const IndexClass* c) {
  if (c == nullptr || c->keyed || c->terms != nullptr) return ExtentKind::kNone;
  switch (c->type) {
    case oid::kAnyRange:
    case oid::kAnyMultirange:
      return ExtentKind::kRange;
    case oid::kInet:
      return ExtentKind::kNetwork;
    case oid::kPoint:
    case oid::kBox:
    case oid::kPolygon:
    case oid::kCircle:
      return ExtentKind::kShape;
    default:
      return ExtentKind::kNone;
  }
}

Sides sides_of(ExtentKind kind, Oid type, const Datum& value) {
  if (kind == ExtentKind::kRange) return {range_extent(value), Extent()};
  if (kind == ExtentKind::kNetwork) return {network_extent(value), Extent()};
  const Shape box = Shape::open(stored_as(type), value).bounds();
  const Point high = box.points[0], low = box.points[1];
  return {shape_side(low.x, high.x), shape_side(low.y, high.y)};
}

Extent element_extent(Oid type, const Datum& value) {
  return {clamped_coordinate(bound_coordinate(stored_as(type), value, 1, false)),
          clamped_coordinate(bound_coordinate(stored_as(type), value, -1, false))};
}

Extent with_neighbours(Extent extent) {
  return {clamped_coordinate(__int128{extent.low} - 1),
          clamped_coordinate(__int128{extent.high} + 1)};
}

}  // namespace quorate::sql
