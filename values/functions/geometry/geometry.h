// How two shapes lie to each other. Each is a point, box, circle or polygon.
#pragma once

#include "values/types/geometry/shapes.h"

namespace quorate::sql::extended {

// A call can't be canceled, and its work grows with the product of the numbers of points.
inline constexpr size_t kPointPairsMax = 1u << 22;
inline Status too_many_points() {
  return resource_exhausted("polygons have too many points to be compared");
}

// Comparisons with PostgreSQL's tolerance.
inline bool near_eq(double a, double b) { return nearly_equal(a, b); }
inline bool near_ne(double a, double b) { return std::abs(a - b) > kShapeEpsilon; }
inline bool near_lt(double a, double b) { return a + kShapeEpsilon < b; }
inline bool near_le(double a, double b) { return a <= b + kShapeEpsilon; }
inline bool near_gt(double a, double b) { return near_lt(b, a); }
inline bool near_ge(double a, double b) { return near_le(b, a); }

// `inner` is a point or has the type of `outer`.
bool shape_contains(const Shape& outer, const Shape& inner);
// Both have one type.
bool shapes_overlap(const Shape& a, const Shape& b);
bool shapes_same(const Shape& a, const Shape& b);
// Between the nearest points, but between the centers of two boxes.
double shape_distance(const Shape& a, const Shape& b);

}  // namespace quorate::sql::extended
