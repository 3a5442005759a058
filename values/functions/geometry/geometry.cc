#include "values/functions/geometry/geometry.h"

#include <optional>

#include "base/defect.h"
#include "base/work_meter.h"

namespace quorate::sql::extended {
namespace {

struct Edge {
  Point from, to;

  double dx() const { return to.x - from.x; }
  double dy() const { return to.y - from.y; }
  // 0 is `from` and 1 is `to`.
  Point at(double t) const { return {from.x + t * dx(), from.y + t * dy()}; }
  // Positive on the left.
  double side(Point p) const { return dx() * (p.y - from.y) - dy() * (p.x - from.x); }
  double nearest(Point p) const {
    const double t = ((p.x - from.x) * dx() + (p.y - from.y) * dy()) / (dx() * dx() + dy() * dy());
    return t > 0 ? std::min(t, 1.0) : 0;
  }
  double distance(Point p) const { return at(nearest(p)).distance(p); }
  // Where `o` passes from one side to the other.
  std::optional<double> crossing(const Edge& o) const {
    if (!(side(o.from) * side(o.to) < 0 && o.side(from) * o.side(to) < 0)) return std::nullopt;
    return o.side(from) / (o.side(from) - o.side(to));
  }
};

std::vector<Edge> edges_of(const Shape& s) {
  std::vector<Edge> edges;
  Point last = s.points.back();
  for (Point p : s.points) edges.push_back({std::exchange(last, p), p});
  return edges;
}

// The boundary belongs to the polygon.
bool encloses(std::span<const Edge> polygon, Point p) {
  count_work(kItemWork * polygon.size());
  int winding = 0;
  for (const Edge& e : polygon) {
    if (e.distance(p) <= kShapeEpsilon) return true;
    if (e.from.y <= p.y && p.y < e.to.y && e.side(p) > 0) ++winding;
    if (e.to.y <= p.y && p.y < e.from.y && e.side(p) < 0) --winding;
  }
  return winding != 0;
}

// An edge that crosses no side may still leave through a corner, so each piece between corners is
// tested.
bool encloses(std::span<const Edge> polygon, const Edge& e, size_t* work) {
  count_work(kItemWork * polygon.size());
  std::vector<double> stops = {0, 1};
  for (const Edge& side : polygon) {
    if (e.distance(side.from) <= kShapeEpsilon) stops.push_back(e.nearest(side.from));
    if (const std::optional<double> t = e.crossing(side); t && std::isfinite(*t))
      stops.push_back(*t);
  }
  *work += stops.size() * polygon.size();
  if (*work > 8 * kPointPairsMax) throw Refusal(too_many_points());
  std::ranges::sort(stops);
  for (size_t i = 1; i < stops.size(); ++i)
    if (stops[i - 1] != stops[i] && !encloses(polygon, e.at((stops[i - 1] + stops[i]) / 2)))
      return false;
  return encloses(polygon, e.from);
}

// A point counts as a polygon with one corner.
double polygon_distance(const Shape& a, const Shape& b) {
  const std::vector<Edge> xs = edges_of(a), ys = edges_of(b);
  if (encloses(xs, b.points[0]) || encloses(ys, a.points[0])) return 0;
  double least = NAN;
  for (const Edge& x : xs) {
    count_work(kItemWork * ys.size());
    for (const Edge& y : ys) {
      if (x.crossing(y)) return 0;
      least = std::fmin(least, std::fmin(x.distance(y.from), y.distance(x.from)));
    }
  }
  return least;
}

bool not_beyond(Point a, Point b) { return near_le(a.x, b.x) && near_le(a.y, b.y); }

}  // namespace

bool shape_contains(const Shape& outer, const Shape& inner) {
  const Point p = inner.points[0];
  const bool point = inner.type == oid::kPoint;
  if (outer.type == oid::kCircle) {
    const double apart = outer.center().distance(p);
    return point ? apart <= outer.scalar : near_le(apart, outer.scalar - inner.scalar);
  }
  if (outer.type == oid::kBox) {
    const Point high = outer.points[0], low = outer.points[1];
    if (point) return low.x <= p.x && p.x <= high.x && low.y <= p.y && p.y <= high.y;
    return not_beyond(p, high) && not_beyond(low, inner.points[1]);
  }
  const std::vector<Edge> sides = edges_of(outer);
  if (point) return encloses(sides, p);
  size_t work = 0;
  return std::ranges::all_of(edges_of(inner),
                             [&](const Edge& e) { return encloses(sides, e, &work); });
}

bool shapes_overlap(const Shape& a, const Shape& b) {
  if (a.type == oid::kBox)
    return not_beyond(a.points[1], b.points[0]) && not_beyond(b.points[1], a.points[0]);
  return shapes_overlap(a.bounds(), b.bounds()) && shape_distance(a, b) <= kShapeEpsilon;
}

// A polygon may start at any corner and run in either direction.
bool shapes_same(const Shape& a, const Shape& b) {
  const size_t n = a.points.size();
  if (n != b.points.size() || !Point{a.scalar, 0}.same({b.scalar, 0})) return false;
  for (size_t start = 0; start < n; ++start) {
    count_work(n);
    for (size_t step : {size_t{1}, n - 1}) {
      size_t i = 0;
      while (i < n && a.points[i].same(b.points[(start + i * step) % n])) ++i;
      if (i == n) return true;
    }
  }
  return false;
}

double shape_distance(const Shape& a, const Shape& b) {
  if (a.type == oid::kPoint && b.type == oid::kBox) return shape_distance(b, a);
  if (a.type == oid::kBox && b.type == oid::kPoint) {
    const Point p = b.points[0], high = a.points[0], low = a.points[1];
    return p.distance(
        {std::min(std::max(p.x, low.x), high.x), std::min(std::max(p.y, low.y), high.y)});
  }
  const bool polygon = a.type == oid::kPolygon || b.type == oid::kPolygon;
  const double apart = polygon ? polygon_distance(a, b) : a.center().distance(b.center());
  return std::max(apart - (a.scalar + b.scalar), 0.0);
}

}  // namespace quorate::sql::extended
