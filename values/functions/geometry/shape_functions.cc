// Functions of the geometric types. Most of those that relate a line or path to another shape, or
// that measure from an lseg, are listed only to be refused by name.
#include <numbers>

#include "fmt/format.h"
#include "values/functions/geometry/geometry.h"
#include "values/functions/type_calls.h"

namespace quorate::sql {
namespace extended {
namespace {

Result<Datum> as_datum(bool v) { return Datum::of_bool(v); }
Result<Datum> as_datum(double v) { return Datum::of_double(v); }
Result<Datum> as_datum(Result<Datum> v) { return v; }

template <Oid kType, auto kFn>
Result<Datum> of_shape(EvalContext&, Args a) {
  return as_datum(kFn(Shape::open(kType, a[0])));
}

template <Oid kLeft, Oid kRight, auto kFn>
Result<Datum> of_shapes(EvalContext&, Args a) {
  const Shape x = Shape::open(kLeft, a[0]), y = Shape::open(kRight, a[1]);
  if (x.points.size() * y.points.size() > kPointPairsMax) return too_many_points();
  return as_datum(kFn(x, y));
}

Status refusal_of(const FunctionInfo& f) {
  for (const OperatorInfo& o : extended_operator_table()) {
    if (o.function != f.oid) continue;
    return unimplemented(fmt::format("the operator {}{} {}",
                                     o.left == 0 ? "" : format_type(o.left) + " ", o.name,
                                     format_type(o.right)));
  }
  return unimplemented(fmt::format("{}() of type {}", f.name, format_type(f.args[0])));
}
template <Oid kFunction>
Result<Datum> refused(EvalContext&, Args) {
  return refusal_of(*find_function(kFunction));
}

// --- constructors ---

Result<Datum> make_point(EvalContext&, Args a) {
  return Shape{oid::kPoint, {{a[0].as_double(), a[1].as_double()}}}.to_datum();
}
Result<Datum> make_circle(EvalContext&, Args a) {
  return Shape{oid::kCircle, Shape::open(oid::kPoint, a[0]).points, a[1].as_double()}.to_datum();
}
Result<Datum> make_polygon(EvalContext&, Args a) {
  return polygon_in_circle(Shape::open(oid::kCircle, a[1]), a[0].as_int());
}
Result<Datum> make_line(const Shape& a, const Shape& b) {
  if (shapes_same(a, b))
    return invalid_argument("invalid line specification: must be two distinct points");
  return Shape::checked_line(a.points[0], b.points[0]);
}
template <Oid kType>
Datum joined(Shape a, const Shape& b) {
  a.type = kType;
  for (Point p : b.points) a.points.push_back(p);
  return (kType == oid::kBox ? a.bounds() : a).to_datum();
}
template <bool kClosed>
Datum with_ends(Shape path) {
  path.closed = kClosed;
  return path.to_datum();
}
Datum box_intersection(const Shape& a, const Shape& b) {
  if (!shapes_overlap(a, b)) return Datum::null();
  const Point high{std::min(a.points[0].x, b.points[0].x), std::min(a.points[0].y, b.points[0].y)};
  const Point low{std::max(a.points[1].x, b.points[1].x), std::max(a.points[1].y, b.points[1].y)};
  return Shape{oid::kBox, {high, low}}.to_datum();
}

// Points are complex numbers: + and - move a shape, * and / rotate and scale it.
template <char kOp>
Result<Datum> transformed(Shape s, const Shape& by) {
  const Point q = by.points[0];
  const double norm = q.x * q.x + q.y * q.y;
  if (kOp == '/' && norm == 0) return division_by_zero();
  const auto finite = [](Point p) { return std::isfinite(p.x) && std::isfinite(p.y); };
  for (Point& p : s.points) {
    const bool was_finite = finite(p) && finite(q);
    if (kOp == '+') p = {p.x + q.x, p.y + q.y};
    if (kOp == '-') p = {p.x - q.x, p.y - q.y};
    if (kOp == '*') p = {p.x * q.x - p.y * q.y, p.x * q.y + p.y * q.x};
    if (kOp == '/') p = {(p.x * q.x + p.y * q.y) / norm, (p.y * q.x - p.x * q.y) / norm};
    if (was_finite && (!finite(p) || (kOp == '/' && std::isinf(norm)))) return float_overflow();
  }
  // Of 0 and -0, PostgreSQL's upper corner gets the second.
  if (s.type == oid::kBox && (kOp == '*' || kOp == '/')) std::swap(s.points[0], s.points[1]);
  if (kOp == '*') s.scalar *= q.distance({});
  if (kOp == '/') s.scalar /= q.distance({});
  return s.to_datum();
}

// --- measures ---

double width(const Shape& box) { return box.points[0].x - box.points[1].x; }
double height(const Shape& box) { return box.points[0].y - box.points[1].y; }
double radius(const Shape& circle) { return circle.scalar; }
double diameter(const Shape& circle) { return 2 * circle.scalar; }
double area(const Shape& s) {
  return s.type == oid::kBox ? width(s) * height(s) : s.scalar * s.scalar * std::numbers::pi;
}
Datum npoints(const Shape& s) { return Datum::of_int(std::ssize(s.points)); }
bool isclosed(const Shape& path) { return path.closed; }
bool isopen(const Shape& path) { return !path.closed; }
double length(const Shape& s) {
  Point last = s.type == oid::kPath && s.closed ? s.points.back() : s.points.front();
  double sum = 0;
  for (Point p : s.points) sum += p.distance(std::exchange(last, p));
  return sum;
}

// --- relations ---

bool vertical(const Shape& a, const Shape& b) { return near_eq(a.points[0].x, b.points[0].x); }
bool horizontal(const Shape& a, const Shape& b) { return near_eq(a.points[0].y, b.points[0].y); }
double slope(const Shape& a, const Shape& b) {
  return vertical(a, b) ? INFINITY : Shape::line_through(a.points[0], b.points[0]).points[0].x;
}
bool shapes_differ(const Shape& a, const Shape& b) { return !shapes_same(a, b); }
template <auto kTest>
bool by_area(const Shape& a, const Shape& b) {
  return kTest(area(a), area(b));
}

// --- line segments ---

Shape end_of(const Shape& segment, size_t end) { return {oid::kPoint, {segment.points[end]}}; }
template <auto kTest>
auto of_ends(const Shape& segment) {
  return kTest(end_of(segment, 0), end_of(segment, 1));
}
template <auto kTest>
bool by_length(const Shape& a, const Shape& b) {
  return kTest(length(a), length(b));
}
bool segments_equal(const Shape& a, const Shape& b) {
  return a.points[0].same(b.points[0]) && a.points[1].same(b.points[1]);
}
bool segments_differ(const Shape& a, const Shape& b) { return !segments_equal(a, b); }
bool parallel(const Shape& a, const Shape& b) {
  return near_eq(of_ends<slope>(a), of_ends<slope>(b));
}
bool perpendicular(const Shape& a, const Shape& b) {
  const Point from = b.points[0], to = b.points[1];
  const double across = of_ends<vertical>(b)     ? 0
                        : of_ends<horizontal>(b) ? INFINITY
                                                 : (from.x - to.x) / (to.y - from.y);
  return near_eq(of_ends<slope>(a), across);
}
bool passes_through(const Shape& segment, Point p) {
  return near_eq(p.distance(segment.points[0]) + p.distance(segment.points[1]), length(segment));
}
bool on_segment(const Shape& point, const Shape& segment) {
  return passes_through(segment, point.points[0]);
}
// As in PostgreSQL, parallel segments never intersect.
bool segments_intersect(const Shape& a, const Shape& b) {
  if (parallel(a, b)) return false;
  const Shape k = Shape::line_through(a.points[0], a.points[1]);
  const Shape l = Shape::line_through(b.points[0], b.points[1]);
  const Point m = k.points[0], n = l.points[0];
  const double determinant = m.x * n.y - n.x * m.y;
  const Point crossing{(m.y * l.scalar - n.y * k.scalar) / determinant,
                       (n.x * k.scalar - m.x * l.scalar) / determinant};
  return passes_through(a, crossing) && passes_through(b, crossing);
}
bool inside_box(const Shape& segment, const Shape& box) {
  return shape_contains(box, end_of(segment, 0)) && shape_contains(box, end_of(segment, 1));
}
bool meets_box(const Shape& segment, const Shape& box) {
  if (!shapes_overlap(segment.bounds(), box)) return false;
  if (shape_contains(box, end_of(segment, 0)) || shape_contains(box, end_of(segment, 1)))
    return true;
  const Point high = box.points[0], low = box.points[1];
  for (const Point corner : {Point{low.x, high.y}, Point{high.x, low.y}})
    for (const Point next : {high, low})
      if (segments_intersect({oid::kLseg, {corner, next}}, segment)) return true;
  return false;
}

enum Corner : uint8_t { kHigh, kLow };

// Whether a corner of the first shape's bounds comes before one of the second's on an axis.
// Polygons are compared without tolerance.
template <auto kAxis, Corner kFirst, Corner kSecond, bool kStrict = kFirst != kSecond>
bool precedes(const Shape& a, const Shape& b) {
  const double x = a.bounds().points[kFirst].*kAxis, y = b.bounds().points[kSecond].*kAxis;
  if (a.type == oid::kPolygon) return kStrict ? x < y : x <= y;
  return kStrict ? near_lt(x, y) : near_le(x, y);
}

constexpr FunctionInfo kShapeFunctions[] = {
    // clang-format off
    pure(367, "close_pb", 600, {600, 603}, refused<367>),
    pure(1440, "point", 600, {701, 701}, make_point),
    pure(1473, "circle", 718, {600, 701}, make_circle),
    pure(1475, "polygon", 604, {23, 718}, make_polygon),
    pure(1493, "line", 628, {600, 600}, of_shapes<600, 600, make_line>),
    pure(4067, "bound_box", 603, {603, 603}, of_shapes<603, 603, joined<603>>),
    pure(1421, "box", 603, {600, 600}, of_shapes<600, 600, joined<603>>),
    pure(993, "lseg", 601, {600, 600}, of_shapes<600, 600, joined<601>>),
    pure(1446, "box", 603, {604}, converted<604, 603>),
    pure(1480, "box", 603, {718}, converted<718, 603>),
    pure(4091, "box", 603, {600}, converted<600, 603>),
    pure(138, "box_center", 600, {603}, converted<603, 600>),
    pure(1542, "center", 600, {603}, converted<603, 600>),
    pure(1543, "center", 600, {718}, converted<718, 600>),
    pure(1474, "circle", 718, {604}, converted<604, 718>),
    pure(1479, "circle", 718, {603}, converted<603, 718>),
    pure(1472, "circle_center", 600, {718}, converted<718, 600>),
    pure(981, "diagonal", 601, {603}, converted<603, 601>),
    pure(1541, "lseg", 601, {603}, converted<603, 601>),
    pure(225, "lseg_center", 600, {601}, converted<601, 600>),
    pure(1447, "path", 602, {604}, converted<604, 602>),
    pure(1416, "point", 600, {718}, converted<718, 600>),
    pure(1532, "point", 600, {601}, converted<601, 600>),
    pure(1534, "point", 600, {603}, converted<603, 600>),
    pure(1540, "point", 600, {604}, converted<604, 600>),
    pure(227, "poly_center", 600, {604}, converted<604, 600>),
    pure(1448, "polygon", 604, {603}, converted<603, 604>),
    pure(1449, "polygon", 604, {602}, converted<602, 604>),
    pure(1544, "polygon", 604, {718}, converted<718, 604>),
    pure(1433, "pclose", 602, {602}, of_shape<602, with_ends<true>>),
    pure(1434, "popen", 602, {602}, of_shape<602, with_ends<false>>),
    pure(980, "box_intersect", 603, {603, 603}, of_shapes<603, 603, box_intersection>),
    pure(1422, "box_add", 603, {603, 600}, of_shapes<603, 600, transformed<'+'>>),
    pure(1146, "circle_add_pt", 718, {718, 600}, of_shapes<718, 600, transformed<'+'>>),
    pure(1436, "path_add_pt", 602, {602, 600}, of_shapes<602, 600, transformed<'+'>>),
    pure(1441, "point_add", 600, {600, 600}, of_shapes<600, 600, transformed<'+'>>),
    pure(1423, "box_sub", 603, {603, 600}, of_shapes<603, 600, transformed<'-'>>),
    pure(1147, "circle_sub_pt", 718, {718, 600}, of_shapes<718, 600, transformed<'-'>>),
    pure(1437, "path_sub_pt", 602, {602, 600}, of_shapes<602, 600, transformed<'-'>>),
    pure(1442, "point_sub", 600, {600, 600}, of_shapes<600, 600, transformed<'-'>>),
    pure(1424, "box_mul", 603, {603, 600}, of_shapes<603, 600, transformed<'*'>>),
    pure(1148, "circle_mul_pt", 718, {718, 600}, of_shapes<718, 600, transformed<'*'>>),
    pure(1438, "path_mul_pt", 602, {602, 600}, of_shapes<602, 600, transformed<'*'>>),
    pure(1443, "point_mul", 600, {600, 600}, of_shapes<600, 600, transformed<'*'>>),
    pure(1425, "box_div", 603, {603, 600}, of_shapes<603, 600, transformed<'/'>>),
    pure(1149, "circle_div_pt", 718, {718, 600}, of_shapes<718, 600, transformed<'/'>>),
    pure(1439, "path_div_pt", 602, {602, 600}, of_shapes<602, 600, transformed<'/'>>),
    pure(1444, "point_div", 600, {600, 600}, of_shapes<600, 600, transformed<'/'>>),
    pure(975, "area", 701, {603}, of_shape<603, area>),
    pure(1468, "area", 701, {718}, of_shape<718, area>),
    pure(1469, "diameter", 701, {718}, of_shape<718, diameter>),
    pure(977, "height", 701, {603}, of_shape<603, height>),
    pure(1470, "radius", 701, {718}, of_shape<718, radius>),
    pure(976, "width", 701, {603}, of_shape<603, width>),
    pure(1430, "isclosed", 16, {602}, of_shape<602, isclosed>),
    pure(1431, "isopen", 16, {602}, of_shape<602, isopen>),
    pure(1530, "length", 701, {601}, of_shape<601, length>),
    pure(1531, "length", 701, {602}, of_shape<602, length>),
    pure(1487, "lseg_length", 701, {601}, of_shape<601, length>),
    pure(1545, "npoints", 23, {602}, of_shape<602, npoints>),
    pure(1556, "npoints", 23, {604}, of_shape<604, npoints>),
    pure(987, "path_length", 701, {602}, of_shape<602, length>),
    pure(1432, "path_npoints", 23, {602}, of_shape<602, npoints>),
    pure(1445, "poly_npoints", 23, {604}, of_shape<604, npoints>),
    pure(1406, "isvertical", 16, {600, 600}, of_shapes<600, 600, vertical>),
    pure(989, "point_vert", 16, {600, 600}, of_shapes<600, 600, vertical>),
    pure(1407, "ishorizontal", 16, {600, 600}, of_shapes<600, 600, horizontal>),
    pure(990, "point_horiz", 16, {600, 600}, of_shapes<600, 600, horizontal>),
    pure(992, "slope", 701, {600, 600}, of_shapes<600, 600, slope>),
    pure(186, "box_same", 16, {603, 603}, of_shapes<603, 603, shapes_same>),
    pure(1452, "circle_same", 16, {718, 718}, of_shapes<718, 718, shapes_same>),
    pure(135, "point_eq", 16, {600, 600}, of_shapes<600, 600, shapes_same>),
    pure(339, "poly_same", 16, {604, 604}, of_shapes<604, 604, shapes_same>),
    pure(988, "point_ne", 16, {600, 600}, of_shapes<600, 600, shapes_differ>),
    pure(128, "box_eq", 16, {603, 603}, of_shapes<603, 603, by_area<near_eq>>),
    pure(126, "box_ge", 16, {603, 603}, of_shapes<603, 603, by_area<near_ge>>),
    pure(127, "box_gt", 16, {603, 603}, of_shapes<603, 603, by_area<near_gt>>),
    pure(130, "box_le", 16, {603, 603}, of_shapes<603, 603, by_area<near_le>>),
    pure(129, "box_lt", 16, {603, 603}, of_shapes<603, 603, by_area<near_lt>>),
    pure(1462, "circle_eq", 16, {718, 718}, of_shapes<718, 718, by_area<near_eq>>),
    pure(1467, "circle_ge", 16, {718, 718}, of_shapes<718, 718, by_area<near_ge>>),
    pure(1465, "circle_gt", 16, {718, 718}, of_shapes<718, 718, by_area<near_gt>>),
    pure(1466, "circle_le", 16, {718, 718}, of_shapes<718, 718, by_area<near_le>>),
    pure(1464, "circle_lt", 16, {718, 718}, of_shapes<718, 718, by_area<near_lt>>),
    pure(1463, "circle_ne", 16, {718, 718}, of_shapes<718, 718, by_area<near_ne>>),
    pure(188, "box_left", 16, {603, 603}, of_shapes<603, 603, precedes<&Point::x, kHigh, kLow>>),
    pure(1454, "circle_left", 16, {718, 718}, of_shapes<718, 718, precedes<&Point::x, kHigh, kLow>>),
    pure(132, "point_left", 16, {600, 600}, of_shapes<600, 600, precedes<&Point::x, kHigh, kLow>>),
    pure(341, "poly_left", 16, {604, 604}, of_shapes<604, 604, precedes<&Point::x, kHigh, kLow>>),
    pure(191, "box_right", 16, {603, 603}, swapped<of_shapes<603, 603, precedes<&Point::x, kHigh, kLow>>>),
    pure(1457, "circle_right", 16, {718, 718}, swapped<of_shapes<718, 718, precedes<&Point::x, kHigh, kLow>>>),
    pure(133, "point_right", 16, {600, 600}, swapped<of_shapes<600, 600, precedes<&Point::x, kHigh, kLow>>>),
    pure(344, "poly_right", 16, {604, 604}, swapped<of_shapes<604, 604, precedes<&Point::x, kHigh, kLow>>>),
    pure(2562, "box_below", 16, {603, 603}, of_shapes<603, 603, precedes<&Point::y, kHigh, kLow>>),
    pure(1460, "circle_below", 16, {718, 718}, of_shapes<718, 718, precedes<&Point::y, kHigh, kLow>>),
    pure(134, "point_below", 16, {600, 600}, of_shapes<600, 600, precedes<&Point::y, kHigh, kLow>>),
    pure(2566, "poly_below", 16, {604, 604}, of_shapes<604, 604, precedes<&Point::y, kHigh, kLow>>),
    pure(2565, "box_above", 16, {603, 603}, swapped<of_shapes<603, 603, precedes<&Point::y, kHigh, kLow>>>),
    pure(1461, "circle_above", 16, {718, 718}, swapped<of_shapes<718, 718, precedes<&Point::y, kHigh, kLow>>>),
    pure(131, "point_above", 16, {600, 600}, swapped<of_shapes<600, 600, precedes<&Point::y, kHigh, kLow>>>),
    pure(2569, "poly_above", 16, {604, 604}, swapped<of_shapes<604, 604, precedes<&Point::y, kHigh, kLow>>>),
    pure(116, "box_below_eq", 16, {603, 603}, of_shapes<603, 603, precedes<&Point::y, kHigh, kLow, false>>),
    pure(115, "box_above_eq", 16, {603, 603}, swapped<of_shapes<603, 603, precedes<&Point::y, kHigh, kLow, false>>>),
    pure(189, "box_overleft", 16, {603, 603}, of_shapes<603, 603, precedes<&Point::x, kHigh, kHigh>>),
    pure(1455, "circle_overleft", 16, {718, 718}, of_shapes<718, 718, precedes<&Point::x, kHigh, kHigh>>),
    pure(342, "poly_overleft", 16, {604, 604}, of_shapes<604, 604, precedes<&Point::x, kHigh, kHigh>>),
    pure(190, "box_overright", 16, {603, 603}, swapped<of_shapes<603, 603, precedes<&Point::x, kLow, kLow>>>),
    pure(1456, "circle_overright", 16, {718, 718}, swapped<of_shapes<718, 718, precedes<&Point::x, kLow, kLow>>>),
    pure(343, "poly_overright", 16, {604, 604}, swapped<of_shapes<604, 604, precedes<&Point::x, kLow, kLow>>>),
    pure(2563, "box_overbelow", 16, {603, 603}, of_shapes<603, 603, precedes<&Point::y, kHigh, kHigh>>),
    pure(2587, "circle_overbelow", 16, {718, 718}, of_shapes<718, 718, precedes<&Point::y, kHigh, kHigh>>),
    pure(2567, "poly_overbelow", 16, {604, 604}, of_shapes<604, 604, precedes<&Point::y, kHigh, kHigh>>),
    pure(2564, "box_overabove", 16, {603, 603}, swapped<of_shapes<603, 603, precedes<&Point::y, kLow, kLow>>>),
    pure(2588, "circle_overabove", 16, {718, 718}, swapped<of_shapes<718, 718, precedes<&Point::y, kLow, kLow>>>),
    pure(2568, "poly_overabove", 16, {604, 604}, swapped<of_shapes<604, 604, precedes<&Point::y, kLow, kLow>>>),
    pure(125, "box_overlap", 16, {603, 603}, of_shapes<603, 603, shapes_overlap>),
    pure(1459, "circle_overlap", 16, {718, 718}, of_shapes<718, 718, shapes_overlap>),
    pure(346, "poly_overlap", 16, {604, 604}, of_shapes<604, 604, shapes_overlap>),
    pure(187, "box_contain", 16, {603, 603}, of_shapes<603, 603, shape_contains>),
    pure(193, "box_contain_pt", 16, {603, 600}, of_shapes<603, 600, shape_contains>),
    pure(1453, "circle_contain", 16, {718, 718}, of_shapes<718, 718, shape_contains>),
    pure(1477, "circle_contain_pt", 16, {718, 600}, of_shapes<718, 600, shape_contains>),
    pure(340, "poly_contain", 16, {604, 604}, of_shapes<604, 604, shape_contains>),
    pure(1428, "poly_contain_pt", 16, {604, 600}, of_shapes<604, 600, shape_contains>),
    pure(192, "box_contained", 16, {603, 603}, swapped<of_shapes<603, 603, shape_contains>>),
    pure(1458, "circle_contained", 16, {718, 718}, swapped<of_shapes<718, 718, shape_contains>>),
    pure(136, "on_pb", 16, {600, 603}, swapped<of_shapes<603, 600, shape_contains>>),
    pure(345, "poly_contained", 16, {604, 604}, swapped<of_shapes<604, 604, shape_contains>>),
    pure(1478, "pt_contained_circle", 16, {600, 718}, swapped<of_shapes<718, 600, shape_contains>>),
    pure(1429, "pt_contained_poly", 16, {600, 604}, swapped<of_shapes<604, 600, shape_contains>>),
    pure(978, "box_distance", 701, {603, 603}, of_shapes<603, 603, shape_distance>),
    pure(1471, "circle_distance", 701, {718, 718}, of_shapes<718, 718, shape_distance>),
    pure(357, "dist_bp", 701, {603, 600}, of_shapes<603, 600, shape_distance>),
    pure(3290, "dist_cpoint", 701, {718, 600}, of_shapes<718, 600, shape_distance>),
    pure(728, "dist_cpoly", 701, {718, 604}, of_shapes<718, 604, shape_distance>),
    pure(364, "dist_pb", 701, {600, 603}, of_shapes<600, 603, shape_distance>),
    pure(1476, "dist_pc", 701, {600, 718}, of_shapes<600, 718, shape_distance>),
    pure(785, "dist_polyc", 701, {604, 718}, of_shapes<604, 718, shape_distance>),
    pure(3292, "dist_polyp", 701, {604, 600}, of_shapes<604, 600, shape_distance>),
    pure(3275, "dist_ppoly", 701, {600, 604}, of_shapes<600, 604, shape_distance>),
    pure(991, "point_distance", 701, {600, 600}, of_shapes<600, 600, shape_distance>),
    pure(729, "poly_distance", 701, {604, 604}, of_shapes<604, 604, shape_distance>),
    pure(373, "inter_sb", 16, {601, 603}, of_shapes<601, 603, meets_box>),
    pure(1411, "ishorizontal", 16, {601}, of_shape<601, of_ends<horizontal>>),
    pure(998, "lseg_horizontal", 16, {601}, of_shape<601, of_ends<horizontal>>),
    pure(1410, "isvertical", 16, {601}, of_shape<601, of_ends<vertical>>),
    pure(997, "lseg_vertical", 16, {601}, of_shape<601, of_ends<vertical>>),
    pure(1408, "isparallel", 16, {601, 601}, of_shapes<601, 601, parallel>),
    pure(995, "lseg_parallel", 16, {601, 601}, of_shapes<601, 601, parallel>),
    pure(1409, "isperp", 16, {601, 601}, of_shapes<601, 601, perpendicular>),
    pure(996, "lseg_perp", 16, {601, 601}, of_shapes<601, 601, perpendicular>),
    pure(999, "lseg_eq", 16, {601, 601}, of_shapes<601, 601, segments_equal>),
    pure(1482, "lseg_ne", 16, {601, 601}, of_shapes<601, 601, segments_differ>),
    pure(1486, "lseg_ge", 16, {601, 601}, of_shapes<601, 601, by_length<near_ge>>),
    pure(1485, "lseg_gt", 16, {601, 601}, of_shapes<601, 601, by_length<near_gt>>),
    pure(1484, "lseg_le", 16, {601, 601}, of_shapes<601, 601, by_length<near_le>>),
    pure(1483, "lseg_lt", 16, {601, 601}, of_shapes<601, 601, by_length<near_lt>>),
    pure(994, "lseg_intersect", 16, {601, 601}, of_shapes<601, 601, segments_intersect>),
    pure(369, "on_ps", 16, {600, 601}, of_shapes<600, 601, on_segment>),
    pure(372, "on_sb", 16, {601, 603}, of_shapes<601, 603, inside_box>),
    pure(979, "area", 701, {602}, refused<979>),
    pure(1488, "close_ls", 600, {628, 601}, refused<1488>),
    pure(1489, "close_lseg", 600, {601, 601}, refused<1489>),
    pure(961, "close_pl", 600, {600, 628}, refused<961>),
    pure(366, "close_ps", 600, {600, 601}, refused<366>),
    pure(368, "close_sb", 600, {601, 603}, refused<368>),
    pure(381, "dist_bs", 701, {603, 601}, refused<381>),
    pure(702, "dist_lp", 701, {628, 600}, refused<702>),
    pure(704, "dist_ls", 701, {628, 601}, refused<704>),
    pure(421, "dist_pathp", 701, {602, 600}, refused<421>),
    pure(725, "dist_pl", 701, {600, 628}, refused<725>),
    pure(371, "dist_ppath", 701, {600, 602}, refused<371>),
    pure(363, "dist_ps", 701, {600, 601}, refused<363>),
    pure(365, "dist_sb", 701, {601, 603}, refused<365>),
    pure(727, "dist_sl", 701, {601, 628}, refused<727>),
    pure(380, "dist_sp", 701, {601, 600}, refused<380>),
    pure(278, "inter_lb", 16, {628, 603}, refused<278>),
    pure(277, "inter_sl", 16, {601, 628}, refused<277>),
    pure(1415, "ishorizontal", 16, {628}, refused<1415>),
    pure(1412, "isparallel", 16, {628, 628}, refused<1412>),
    pure(1413, "isperp", 16, {628, 628}, refused<1413>),
    pure(1414, "isvertical", 16, {628}, refused<1414>),
    pure(239, "line_distance", 701, {628, 628}, refused<239>),
    pure(1492, "line_eq", 16, {628, 628}, refused<1492>),
    pure(1499, "line_horizontal", 16, {628}, refused<1499>),
    pure(1494, "line_interpt", 600, {628, 628}, refused<1494>),
    pure(1495, "line_intersect", 16, {628, 628}, refused<1495>),
    pure(1496, "line_parallel", 16, {628, 628}, refused<1496>),
    pure(1497, "line_perp", 16, {628, 628}, refused<1497>),
    pure(1498, "line_vertical", 16, {628}, refused<1498>),
    pure(361, "lseg_distance", 701, {601, 601}, refused<361>),
    pure(362, "lseg_interpt", 600, {601, 601}, refused<362>),
    pure(959, "on_pl", 16, {600, 628}, refused<959>),
    pure(137, "on_ppath", 16, {600, 602}, refused<137>),
    pure(960, "on_sl", 16, {601, 628}, refused<960>),
    pure(1435, "path_add", 602, {602, 602}, refused<1435>),
    pure(1426, "path_contain_pt", 16, {602, 600}, refused<1426>),
    pure(370, "path_distance", 701, {602, 602}, refused<370>),
    pure(973, "path_inter", 16, {602, 602}, refused<973>),
    pure(984, "path_n_eq", 16, {602, 602}, refused<984>),
    pure(986, "path_n_ge", 16, {602, 602}, refused<986>),
    pure(983, "path_n_gt", 16, {602, 602}, refused<983>),
    pure(985, "path_n_le", 16, {602, 602}, refused<985>),
    pure(982, "path_n_lt", 16, {602, 602}, refused<982>),
    // clang-format on
};

}  // namespace
}  // namespace extended

std::span<const FunctionInfo> shape_functions() { return extended::kShapeFunctions; }

}  // namespace quorate::sql
