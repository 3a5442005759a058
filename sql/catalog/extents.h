// Where a range, a network or a shape lies, in coordinates of 64 bits. Frozen: they are on disk.
//
// Values that overlap have extents that meet, and adjacent ranges have extents at most 1 apart.
// For ranges of integers, dates, times and numerics of up to 15 digits, and for IPv4, the reverse holds too.
#pragma once

#include "range/extent_lock.h"
#include "values/functions/index/index_class.h"

namespace quorate::sql {

using range::Extent;
// Only a shape has the second one.
using Sides = std::array<Extent, 2>;

// That of an empty range. No other one meets it.
inline constexpr Extent kEmptyExtent{0, 0};

enum class ExtentKind : uint8_t { kNone, kRange, kNetwork, kShape };
ExtentKind extent_kind(const IndexClass* c);

// `value` is not null. With kRange it is a range or a multirange, and `type` does not matter.
Sides sides_of(ExtentKind kind, Oid type, const Datum& value);
// Of a value of a range's subtype.
Extent element_extent(Oid type, const Datum& value);
// With the coordinates next to it.
Extent with_neighbours(Extent extent);

}  // namespace quorate::sql
