#include "values/types/geometry/shapes.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <numbers>

#include "base/work_meter.h"
#include "values/types/scalar_io.h"
#include "values/types/type_casts.h"

namespace quorate::sql {
namespace {

// 0 for any number.
size_t points_of_type(Oid type) {
  if (type == oid::kPath || type == oid::kPolygon) return 0;
  return type == oid::kBox || type == oid::kLseg ? 2 : 1;
}
bool has_scalar(Oid type) { return type == oid::kCircle || type == oid::kLine; }
// NaN is the largest.
bool coordinate_less(double a, double b) { return !std::isnan(a) && !(a >= b); }

Status check_line(const Shape& line, SqlState state) {
  if (!line.points[0].same({0, 0})) return {};
  return invalid_argument("invalid line specification: A and B cannot both be zero", state);
}

class ShapeParser {
 public:
  ShapeParser(Oid type, std::string_view text) : text_(text), in_{text}, shape_{type, {}} {}

  Result<Datum> parse() {
    const Oid type = shape_.type;
    const bool equation = type == oid::kLine && in_.take_token('{');
    const bool read = equation               ? coefficients()
                      : type == oid::kPoint  ? point()
                      : type == oid::kCircle ? circle()
                                             : list();
    RETURN_IF_ERROR(error_);
    if (!read || !in_.at_end()) return invalid_syntax(type, text_);
    if (equation) RETURN_IF_ERROR(check_line(shape_, sqlstate::kInvalidTextRepresentation));
    if (type != oid::kLine || equation) return shape_.to_datum();
    if (shape_.points[0].same(shape_.points[1])) {
      return invalid_argument("invalid line specification: must be two distinct points",
                              sqlstate::kInvalidTextRepresentation);
    }
    return Shape::checked_line(shape_.points[0], shape_.points[1]);
  }

 private:
  bool number(double* out) {
    in_.skip_blanks();
    std::string_view word = in_.rest.substr(0, in_.rest.find_first_of(",()]>} \t\r\n"));
    Result<Datum> v = float_input(oid::kFloat8, word);
    if (!v.ok()) {
      // The comma after a point may be missing: "1,2-3,4". Take the longest number.
      const char* const digits = word.data() + (word.starts_with('+') ? 1 : 0);
      word = {word.data(), std::from_chars(digits, word.data() + word.size(), *out).ptr};
      v = float_input(oid::kFloat8, word);
    }
    in_.rest.remove_prefix(word.size());
    if (v.ok()) *out = v->as_double();
    if (v.status().sqlstate() == sqlstate::kNumericValueOutOfRange) error_ = v.status();
    return v.ok();
  }
  bool pair() {
    Point& p = shape_.points.emplace_back();
    if (shape_.points.size() > Shape::kPointsMax)
      error_ = resource_exhausted("too many points requested");
    return error_.ok() && number(&p.x) && in_.take_token(',') && number(&p.y);
  }
  bool point() { return in_.take_token('(') ? pair() && in_.take_token(')') : pair(); }
  bool coefficients() {
    return pair() && in_.take_token(',') && number(&shape_.scalar) && in_.take_token('}');
  }
  bool two_parentheses() const {
    TextReader ahead = in_;
    return ahead.take_token('(') && ahead.take_token('(');
  }
  bool circle() {
    const bool enclosed = in_.take_token('<') || (two_parentheses() && in_.take('('));
    if (!point()) return false;
    in_.take_token(',');
    return number(&shape_.scalar) && !(shape_.scalar < 0) &&
           (!enclosed || in_.take_token('>') || in_.take(')'));
  }
  bool list() {
    const Oid type = shape_.type;
    shape_.closed = !in_.take_token('[');
    if (!shape_.closed && (type == oid::kBox || type == oid::kPolygon)) return false;
    const bool enclosed =
        !shape_.closed || ((two_parentheses() || in_.rest.rfind('(') == 0) && in_.take('('));
    const auto commas = points_of_type(type) == 0 ? std::ranges::count(text_, ',') : 3;
    if (commas % 2 == 0) return false;
    while (std::ssize(shape_.points) * 2 < commas) {
      if (!point()) return false;
      in_.take_token(',');
    }
    return !enclosed || in_.take_token(')') || (!shape_.closed && in_.take(']'));
  }

  std::string_view text_;
  TextReader in_;
  Shape shape_;
  Status error_;
};

Result<Datum> shape_input(Type type, std::string_view text, const IoContext&) {
  return ShapeParser(type.oid, text).parse();
}

std::string_view brackets_of(const Shape& s) {
  if (s.type == oid::kPoint || s.type == oid::kBox) return "";
  if (has_scalar(s.type)) return s.type == oid::kLine ? "{}" : "<>";
  return s.type == oid::kLseg || !s.closed ? "[]" : "()";
}

void shape_output(Oid type, const Datum& v, const IoContext& io, Bytes& out) {
  const Shape s = Shape::open(type, v);
  const auto number = [&](double d, std::string_view after) {
    float_output(oid::kFloat8, d, io.extra_float_digits, out);
    out += after;
  };
  const std::string_view brackets = brackets_of(s);
  out += brackets.substr(0, 1);
  for (Point p : s.points) {
    if (type != oid::kLine) out.push_back('(');
    number(p.x, ",");
    number(p.y, type != oid::kLine ? ")," : ",");
  }
  if (has_scalar(type)) number(s.scalar, ",");
  out.pop_back();
  out += brackets.substr(brackets.size() / 2);
}

// Without points if their number is invalid.
Shape read_shape(Oid type, WireReader& in) {
  Shape s{type, {}};
  if (type == oid::kPath) s.closed = in.number(1) != 0;
  const size_t count = points_of_type(type) != 0 ? points_of_type(type) : in.number(4);
  if (count <= Shape::kPointsMax) s.points.resize(count);
  for (Point& p : s.points) {
    count_work(kItemWork);
    p.x = std::bit_cast<double>(in.number(8));
    p.y = std::bit_cast<double>(in.number(8));
  }
  if (has_scalar(type)) s.scalar = std::bit_cast<double>(in.number(8));
  return s;
}

Result<Datum> shape_receive(Type type, WireReader& in, const IoContext&) {
  const Shape s = read_shape(type.oid, in);
  if (s.points.empty())
    return invalid_binary("invalid number of points in external \"" + format_type(type) +
                          "\" value");
  if (s.type == oid::kCircle && s.scalar < 0)
    return invalid_binary("invalid radius in external \"circle\" value");
  if (s.type == oid::kLine) RETURN_IF_ERROR(check_line(s, sqlstate::kInvalidBinaryRepresentation));
  return s.to_datum();
}

}  // namespace

const TypeOps kShapeOps = {shape_input, shape_output, shape_receive, nullptr, false};

// std::hypot differs from PostgreSQL in the last digit.
double Point::distance(Point o) const {
  const double dx = std::abs(x - o.x), dy = std::abs(y - o.y);
  if (!std::isfinite(dx) || !std::isfinite(dy) || dx == 0) return std::hypot(dx, dy);
  const double ratio = std::min(dx, dy) / std::max(dx, dy);
  return std::max(dx, dy) * std::sqrt(1 + ratio * ratio);
}

bool Point::same(Point o) const {
  const auto alike = [](double a, double b) {
    return nearly_equal(a, b) || (std::isnan(a) && std::isnan(b));
  };
  return alike(x, o.x) && alike(y, o.y);
}

Shape Shape::open(Oid type, const Datum& v) {
  WireReader in{v.as_bytes()};
  return read_shape(type, in);
}

Shape Shape::line_through(Point a, Point b) {
  const double slope = nearly_equal(a.y, b.y) ? 0 : (a.y - b.y) / (a.x - b.x);
  if (nearly_equal(a.x, b.x) || std::isinf(slope)) return {oid::kLine, {{-1, 0}}, a.x};
  if (slope == 0) return {oid::kLine, {{0, -1}}, a.y};
  return {oid::kLine, {{slope, -1}}, a.y - slope * a.x + 0.0};  // never -0
}

Result<Datum> Shape::checked_line(Point a, Point b) {
  const auto finite = [](std::initializer_list<double> numbers) {
    return std::ranges::all_of(numbers, [](double d) { return std::isfinite(d); });
  };
  const Shape line = line_through(a, b);
  if (finite({a.x, a.y, b.x, b.y}) && !nearly_equal(a.x, b.x) && !nearly_equal(a.y, b.y) &&
      !finite({a.x - b.x, (a.y - b.y) / (a.x - b.x), line.scalar}))
    return invalid_argument("value out of range: overflow", sqlstate::kNumericValueOutOfRange);
  return line.to_datum();
}

Datum Shape::to_datum() const {
  Bytes out;
  const auto number = [&](double d) { out += big_endian(std::bit_cast<uint64_t>(d), 8); };
  if (type == oid::kPath) out.push_back(closed ? '\1' : '\0');
  if (points_of_type(type) == 0) out += big_endian(points.size(), 4);
  std::vector<Point> ordered = points;
  for (auto axis : {&Point::x, &Point::y}) {
    if (type == oid::kBox && coordinate_less(points[0].*axis, points[1].*axis))
      std::swap(ordered[0].*axis, ordered[1].*axis);
  }
  for (Point p : ordered) {
    count_work(kItemWork);
    number(p.x);
    number(p.y);
  }
  if (has_scalar(type)) number(scalar);
  return Datum::of_bytes(out);
}

Shape Shape::bounds() const {
  Point high = points.front(), low = points.back();
  if (type == oid::kCircle)
    return {oid::kBox, {{high.x + scalar, high.y + scalar}, {low.x - scalar, low.y - scalar}}};
  for (Point p : points) {
    high = {std::max(high.x, p.x, coordinate_less), std::max(high.y, p.y, coordinate_less)};
    low = {std::min(low.x, p.x, coordinate_less), std::min(low.y, p.y, coordinate_less)};
  }
  return {oid::kBox, {high, low}};
}

Point Shape::center() const {
  Point sum = points[0];
  for (Point p : std::span(points).subspan(1)) sum = {sum.x + p.x, sum.y + p.y};
  const auto n = static_cast<double>(points.size());
  return {sum.x / n, sum.y / n};
}

Datum shape_element_at(const Datum& v, std::span<const int64_t> subscripts) {
  constexpr size_t kPointBytes = 2 * sizeof(double);
  const BytesView all = v.as_bytes();
  const size_t size = all.size() == 2 * kPointBytes ? kPointBytes : sizeof(double);
  const auto at = static_cast<size_t>(subscripts[0]);
  if (subscripts.size() != 1 || at >= all.size() / size) return Datum::null();
  const BytesView part = all.substr(at * size, size);
  return size == kPointBytes ? Datum::of_bytes(part)
                             : Datum::of_double(std::bit_cast<double>(from_big_endian(part)));
}

Result<Datum> polygon_in_circle(const Shape& circle, int64_t corners) {
  if (nearly_equal(circle.scalar, 0))
    return invalid_argument("cannot convert circle with radius zero to polygon",
                            sqlstate::kFeatureNotSupported);
  if (corners < 2) return invalid_argument("must request at least 2 points");
  if (corners > int64_t{Shape::kPointsMax}) return resource_exhausted("too many points requested");
  Shape polygon{oid::kPolygon, {}};
  const double step = 2 * std::numbers::pi / static_cast<double>(corners);
  const Point c = circle.center();
  for (int i = 0; i < corners; ++i)
    polygon.points.push_back(
        {c.x - circle.scalar * std::cos(step * i), c.y + circle.scalar * std::sin(step * i)});
  return polygon.to_datum();
}

Result<Datum> shape_to_shape(const IoContext&, Type from, Type to, bool, const Datum& v) {
  Shape s = Shape::open(from.oid, v);
  const Point center = s.center();
  if (to.oid == oid::kPoint) return Shape{to.oid, {center}}.to_datum();
  if (to.oid == oid::kBox) {
    s.scalar /= std::numbers::sqrt2;  // a circle gives the box inside it
    return s.bounds().to_datum();
  }
  if (to.oid == oid::kCircle) {
    if (s.type == oid::kBox) s.points.pop_back();
    double sum = 0;
    for (Point p : s.points) sum += p.distance(center);
    return Shape{to.oid, {center}, sum / static_cast<double>(s.points.size())}.to_datum();
  }
  if (s.type == oid::kCircle) return polygon_in_circle(s, 12);
  if (!s.closed) return invalid_argument("open path cannot be converted to polygon");
  if (s.type == oid::kBox && to.oid == oid::kPolygon) {
    const Point high = s.points[0], low = s.points[1];
    s.points = {low, {low.x, high.y}, high, {high.x, low.y}};
  }
  s.type = to.oid;
  return s.to_datum();
}

}  // namespace quorate::sql
