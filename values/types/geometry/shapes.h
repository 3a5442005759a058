// The geometric types. In a Datum (frozen): the binary form.
#pragma once

#include <cmath>
#include <vector>

#include "values/types/type_ops.h"

namespace quorate::sql {

// Coordinates that differ by no more than this are equal to most operators.
inline constexpr double kShapeEpsilon = 1e-6;
inline bool nearly_equal(double a, double b) { return a == b || std::abs(a - b) <= kShapeEpsilon; }

struct Point {
  double x = 0, y = 0;

  double distance(Point o) const;
  bool same(Point o) const;
};

struct Shape {
  static constexpr size_t kPointsMax = 1u << 20;

  Oid type = oid::kPoint;
  // A box has its upper right and lower left corner, a circle its center, a line its A and B.
  std::vector<Point> points;
  double scalar = 0;   // a circle's radius, a line's C
  bool closed = true;  // of a path

  static Shape open(Oid type, const Datum& v);
  // The two points differ.
  static Shape line_through(Point a, Point b);
  // The same as a value, or 22003 if finite points give numbers that are not.
  static Result<Datum> checked_line(Point a, Point b);
  // Orders the corners of a box.
  Datum to_datum() const;
  // The smallest box around it.
  Shape bounds() const;
  Point center() const;
};

// What a subscript gives: a number of a point or line, a point of a box or lseg. Else null.
Datum shape_element_at(const Datum& v, std::span<const int64_t> subscripts);
Result<Datum> polygon_in_circle(const Shape& circle, int64_t corners);

}  // namespace quorate::sql
