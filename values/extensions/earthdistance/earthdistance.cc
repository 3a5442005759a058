// earthdistance: distances on a sphere of the earth's size.
//
// In PostgreSQL, `earth` is a domain over cube. Here it is a type that is held like a cube, and that
// converts to and from one implicitly.
#include <numbers>

#include "fmt/format.h"
#include "values/extensions/available.h"
#include "values/extensions/cube/box.h"
#include "values/extensions/type_functions.h"
#include "values/types/geometry/shapes.h"

namespace quorate::sql {
namespace earthdistance {
namespace {

using cube::Box, cube::kCube;
using extended::Args, extended::pure;
using oid::kFloat8, oid::kPoint;
using std::numbers::pi;

constexpr Oid kEarth = 16212;
constexpr double kRadiusMeters = 6378168, kRadiusMiles = 3958.747716, kDegree = pi / 180;

Result<Datum> on_surface(const Datum& value) {
  const Box box = Box::open(value);
  const char* violated = box.dimensions() > 3 ? "not_3d"
                         : !box.is_point()    ? "not_point"
                         : !(std::abs(box.distance(Box()) / kRadiusMeters - 1) < 1e-6)
                             ? "on_surface"
                             : nullptr;
  if (violated == nullptr) return value;
  return invalid_argument(
      fmt::format("value for domain earth violates check constraint \"{}\"", violated),
      sqlstate::kCheckViolation);
}

Result<Datum> read_earth(Type type, std::string_view text, const IoContext& io) {
  ASSIGN_OR_RETURN(const Datum value, cube::read_box(type, text, io));
  return on_surface(value);
}

Result<Datum> receive_earth(Type type, WireReader& in, const IoContext& io) {
  ASSIGN_OR_RETURN(const Datum value, cube::receive_box(type, in, io));
  return on_surface(value);
}

Result<Datum> cast_to_earth(const IoContext&, Type, Type, bool, const Datum& value) {
  return on_surface(value);
}

// NaN counts as the largest number, as in SQL.
double arc_of_chord(double chord) {
  if (chord < 0) return 0;
  const double sine = chord / (2 * kRadiusMeters);
  return sine <= 1 ? 2 * kRadiusMeters * std::asin(sine) : pi * kRadiusMeters;
}

double chord_of_arc(double arc) {
  if (arc < 0) return 0;
  return arc / kRadiusMeters <= pi ? 2 * kRadiusMeters * std::sin(arc / (2 * kRadiusMeters))
                                   : 2 * kRadiusMeters;
}

template <double (*kFunction)(double)>
Result<Datum> of_number(EvalContext&, Args a) {
  return Datum::of_double(kFunction(a[0].as_double()));
}

Result<Datum> radius(EvalContext&, Args) { return Datum::of_double(kRadiusMeters); }

Result<Datum> place_at(EvalContext&, Args a) {
  const double north = a[0].as_double() * kDegree, east = a[1].as_double() * kDegree;
  if (std::isinf(north) || std::isinf(east))
    return invalid_argument("input is out of range", sqlstate::kNumericValueOutOfRange);
  const double from_axis = kRadiusMeters * std::cos(north);
  Box box;
  for (const double x :
       {from_axis * std::cos(east), from_axis * std::sin(east), kRadiusMeters * std::sin(north)})
    box.sides.push_back({x, x});
  return on_surface(box.to_datum());
}

Result<Datum> latitude(EvalContext&, Args a) {
  const double sine = std::clamp(Box::open(a[0]).side(2).low() / kRadiusMeters, -1.0, 1.0);
  return Datum::of_double(std::asin(sine) / kDegree);
}

Result<Datum> longitude(EvalContext&, Args a) {
  const Box box = Box::open(a[0]);
  return Datum::of_double(std::atan2(box.side(1).low(), box.side(0).low()) / kDegree);
}

Result<Datum> meters_between(EvalContext&, Args a) {
  return Datum::of_double(arc_of_chord(Box::open(a[0]).distance(Box::open(a[1]))));
}

Result<Datum> box_around(EvalContext&, Args a) {
  return Box::open(a[0]).enlarged(chord_of_arc(a[1].as_double()), 3).to_datum();
}

// The haversine formula. A point is a longitude and a latitude.
Result<Datum> miles_between(EvalContext&, Args a) {
  const auto in_radians = [](const Datum& value) {
    const Point p = Shape::open(kPoint, value).points[0];
    return Point{p.x / 360 * (2 * pi), p.y / 360 * (2 * pi)};
  };
  const Point p = in_radians(a[0]), q = in_radians(a[1]);
  const double apart = std::abs(p.x - q.x);
  const double north = std::sin(std::abs(p.y - q.y) / 2),
               east = std::sin((apart > pi ? 2 * pi - apart : apart) / 2);
  const double sine = std::sqrt(north * north + std::cos(p.y) * std::cos(q.y) * east * east);
  return Datum::of_double(2 * kRadiusMiles * std::asin(sine > 1 ? 1 : sine));
}

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    pure(15450, "earth_in", kEarth, {oid::kCstring}, type_functions::in<kEarth>),
    pure(15451, "earth_out", oid::kCstring, {kEarth}, type_functions::out<kEarth>),
    pure(15452, "earth_recv", kEarth, {oid::kInternal}, type_functions::recv<kEarth>),
    pure(15453, "earth_send", oid::kBytea, {kEarth}, type_functions::send<kEarth>),
    pure(15454, "earth", kEarth, {kCube}, extended::converted<kCube, kEarth>),
    pure(15455, "earth", kFloat8, {}, radius),
    pure(15456, "sec_to_gc", kFloat8, {kFloat8}, of_number<arc_of_chord>),
    pure(15457, "gc_to_sec", kFloat8, {kFloat8}, of_number<chord_of_arc>),
    pure(15458, "ll_to_earth", kEarth, {kFloat8, kFloat8}, place_at),
    pure(15459, "latitude", kFloat8, {kEarth}, latitude),
    pure(15460, "longitude", kFloat8, {kEarth}, longitude),
    pure(15461, "earth_distance", kFloat8, {kEarth, kEarth}, meters_between),
    pure(15462, "earth_box", kCube, {kEarth, kFloat8}, box_around),
    pure(15463, "geo_distance", kFloat8, {kPoint, kPoint}, miles_between),
};
// clang-format on

constexpr OperatorInfo kOperators[] = {{15480, "<@>", kPoint, kPoint, kFloat8, 15463, 15480}};

constexpr CastInfo kCasts[] = {
    {15490, kEarth, kCube, 0, CastContext::kImplicit, 'b', nullptr},
    {15491, kCube, kEarth, 15454, CastContext::kImplicit, 'f', cast_to_earth}};

constexpr TypeInfo kInfo = {.oid = kEarth,
                            .name = "earth",
                            .sql_name = "earth",
                            .array = kEarth + 1,
                            .align = 'd',
                            .io_stem = "earth_"};

constexpr TypeOps earth_ops() {
  TypeOps ops = cube::kBoxOps;
  ops.input = read_earth;
  ops.receive = receive_earth;
  return ops;
}

constexpr ExtensionType kTypes[] = {{.info = kInfo,
                                     .array = array_row(kInfo, "_earth"),
                                     .ops = earth_ops(),
                                     .casts = kCasts,
                                     .is_valid = cube::is_box}};

}  // namespace
}  // namespace earthdistance

ExtensionInfo earthdistance_extension() {
  return {.name = "earthdistance",
          .version = "1.1",
          .comment = "calculate great-circle distances on the surface of the Earth",
          .first_oid = 15450,
          .last_oid = 15499,
          .types = earthdistance::kTypes,
          .functions = earthdistance::kFunctions,
          .operators = earthdistance::kOperators,
          .required = "cube",
          .trusted = false};
}

}  // namespace quorate::sql
