// cube: points and boxes in many dimensions.
#include "fmt/format.h"
#include "values/extensions/available.h"
#include "values/extensions/cube/box.h"
#include "values/extensions/cube/cell_terms.h"
#include "values/extensions/type_functions.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace cube {
namespace {

using extended::Args, extended::pure, extended::swapped;
using oid::kBool, oid::kFloat8, oid::kFloat8Array, oid::kInt4;
using type_functions::holds;

Status bad_element(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kArraySubscriptError);
}

// --- making boxes ---

Result<std::vector<Datum>> one_for_each_dimension(const Datum& array, const char* too_long) {
  std::vector<Datum> values = Array::open(array).values;
  if (std::ranges::any_of(values, &Datum::is_null))
    return bad_element("cannot work with arrays containing NULLs");
  if (values.size() > kDimensionsMax) return too_many_dimensions(too_long);
  return values;
}

Result<Datum> of_corners(EvalContext&, Args a) {
  const char* too_long = a.size() == 1 ? "array is too long" : "can't extend cube";
  ASSIGN_OR_RETURN(const auto first, one_for_each_dimension(a[0], too_long));
  ASSIGN_OR_RETURN(const auto second, one_for_each_dimension(a.back(), too_long));
  if (first.size() != second.size()) return bad_element("UR and LL arrays must be of same length");
  Box out;
  for (size_t i = 0; i < first.size(); ++i)
    out.sides.push_back({first[i].as_double(), second[i].as_double()});
  return out.to_datum();
}

Result<Datum> of_numbers(EvalContext&, Args a) {
  return Box{{Side{a[0].as_double(), a.back().as_double()}}}.to_datum();
}

Result<Datum> with_dimension(EvalContext&, Args a) {
  Box box = Box::open(a[0]);
  if (box.dimensions() == kDimensionsMax) return too_many_dimensions("can't extend cube");
  box.sides.push_back({a[1].as_double(), a.back().as_double()});
  return box.to_datum();
}

Result<Datum> subset(EvalContext&, Args a) {
  const Box box = Box::open(a[0]);
  ASSIGN_OR_RETURN(const auto places, one_for_each_dimension(a[1], "array is too long"));
  Box out;
  for (const Datum& place : places) {
    if (place.as_int() < 1 || place.as_int() > std::ssize(box.sides))
      return bad_element("Index out of bounds");
    out.sides.push_back(box.sides[static_cast<size_t>(place.as_int() - 1)]);
  }
  return out.to_datum();
}

Result<Datum> enlarge(EvalContext&, Args a) {
  return Box::open(a[0]).enlarged(a[1].as_double(), a[2].as_int()).to_datum();
}

// The intersection of boxes that do not meet is the box between them.
template <bool kUnion>
Result<Datum> combine(EvalContext&, Args a) {
  const Box x = Box::open(a[0]), y = Box::open(a[1]);
  Box out;
  for (size_t i = 0; i < std::max(x.dimensions(), y.dimensions()); ++i) {
    const Side lows{x.side(i).low(), y.side(i).low()}, highs{x.side(i).high(), y.side(i).high()};
    out.sides.push_back(kUnion ? Side{lows.low(), highs.high()} : Side{lows.high(), highs.low()});
  }
  return out.to_datum();
}

// --- properties of one box ---

Result<Datum> count_dimensions(EvalContext&, Args a) {
  return Datum::of_int(std::ssize(Box::open(a[0]).sides));
}

Result<Datum> is_point(EvalContext&, Args a) { return Datum::of_bool(Box::open(a[0]).is_point()); }

Result<Datum> volume(EvalContext&, Args a) {
  const Box box = Box::open(a[0]);
  if (box.is_point()) return Datum::of_double(0);
  double product = 1;
  for (const Side& side : box.sides) product *= std::abs(side.second - side.first);
  return Datum::of_double(product);
}

template <bool kUpper>
Result<Datum> end_in_dimension(EvalContext&, Args a) {
  const Side side = Box::open(a[0]).side(static_cast<size_t>(a[1].as_int() - 1));
  return Datum::of_double(kUpper ? side.high() : side.low());
}

// Counts through the first corner, then through the second.
Result<Datum> coordinate(EvalContext&, Args a) {
  const Box box = Box::open(a[0]);
  const auto place = static_cast<size_t>(a[1].as_int() - 1);
  if (place >= 2 * box.dimensions())
    return bad_element(fmt::format("cube index {} is out of bounds", a[1].as_int()));
  const Side side = box.sides[place % box.dimensions()];
  return Datum::of_double(place < box.dimensions() ? side.first : side.second);
}

// Counts the lower and the upper end of each dimension. A negative place negates the result.
Result<Datum> ordered_coordinate(EvalContext&, Args a) {
  if (a[1].as_int() == 0) return bad_element("zero cube index is not defined");
  const auto place = static_cast<size_t>(std::abs(a[1].as_int()) - 1);
  const Side side = Box::open(a[0]).side(place / 2);
  const double x = place % 2 == 0 ? side.low() : side.high();
  return Datum::of_double(a[1].as_int() < 0 ? -x : x);
}

// --- relations of two boxes ---

// As in PostgreSQL, the dimensions that only the outer box has are ignored.
Result<Datum> contains(EvalContext&, Args a) {
  const Box outer = Box::open(a[0]), inner = Box::open(a[1]);
  for (size_t i = 0; i < inner.dimensions(); ++i) {
    const Side x = outer.side(i), y = inner.sides[i];
    if (i < outer.dimensions() ? x.low() > y.low() || x.high() < y.high()
                               : y.first != 0 || y.second != 0)
      return Datum::of_bool(false);
  }
  return Datum::of_bool(true);
}

double largest_gap(Args a) {
  const Box x = Box::open(a[0]), y = Box::open(a[1]);
  double most = 0;
  for (size_t i = 0; i < std::max(x.dimensions(), y.dimensions()); ++i)
    most = std::max(most, x.gap(y, i));
  return most;
}

Result<Datum> overlaps(EvalContext&, Args a) { return Datum::of_bool(largest_gap(a) == 0); }
Result<Datum> chebyshev(EvalContext&, Args a) { return Datum::of_double(largest_gap(a)); }

Result<Datum> euclidean(EvalContext&, Args a) {
  return Datum::of_double(Box::open(a[0]).distance(Box::open(a[1])));
}

Result<Datum> taxicab(EvalContext&, Args a) {
  const Box x = Box::open(a[0]), y = Box::open(a[1]);
  double sum = 0;
  for (size_t i = 0; i < std::max(x.dimensions(), y.dimensions()); ++i) sum += x.gap(y, i);
  return Datum::of_double(sum);
}

constexpr ScalarFn kOrder = type_functions::cmp<kCube>;

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    pure(15300, "cube_in", kCube, {oid::kCstring}, type_functions::in<kCube>),
    pure(15301, "cube_out", oid::kCstring, {kCube}, type_functions::out<kCube>),
    pure(15302, "cube_recv", kCube, {oid::kInternal}, type_functions::recv<kCube>),
    pure(15303, "cube_send", oid::kBytea, {kCube}, type_functions::send<kCube>),
    pure(15304, "cube_eq", kBool, {kCube, kCube}, holds<kOrder, std::equal_to>),
    pure(15305, "cube_ne", kBool, {kCube, kCube}, holds<kOrder, std::not_equal_to>),
    pure(15306, "cube_lt", kBool, {kCube, kCube}, holds<kOrder, std::less>),
    pure(15307, "cube_le", kBool, {kCube, kCube}, holds<kOrder, std::less_equal>),
    pure(15308, "cube_gt", kBool, {kCube, kCube}, holds<kOrder, std::greater>),
    pure(15309, "cube_ge", kBool, {kCube, kCube}, holds<kOrder, std::greater_equal>),
    pure(15310, "cube_cmp", kInt4, {kCube, kCube}, kOrder),
    pure(15311, "cube", kCube, {kFloat8Array, kFloat8Array}, of_corners),
    pure(15312, "cube", kCube, {kFloat8Array}, of_corners),
    pure(15313, "cube", kCube, {kFloat8}, of_numbers),
    pure(15314, "cube", kCube, {kFloat8, kFloat8}, of_numbers),
    pure(15315, "cube", kCube, {kCube, kFloat8}, with_dimension),
    pure(15316, "cube", kCube, {kCube, kFloat8, kFloat8}, with_dimension),
    pure(15317, "cube_subset", kCube, {kCube, oid::kInt4Array}, subset),
    pure(15318, "cube_enlarge", kCube, {kCube, kFloat8, kInt4}, enlarge),
    pure(15319, "cube_union", kCube, {kCube, kCube}, combine<true>),
    pure(15320, "cube_inter", kCube, {kCube, kCube}, combine<false>),
    pure(15321, "cube_dim", kInt4, {kCube}, count_dimensions),
    pure(15322, "cube_is_point", kBool, {kCube}, is_point),
    pure(15323, "cube_size", kFloat8, {kCube}, volume),
    pure(15324, "cube_ll_coord", kFloat8, {kCube, kInt4}, end_in_dimension<false>),
    pure(15325, "cube_ur_coord", kFloat8, {kCube, kInt4}, end_in_dimension<true>),
    pure(15326, "cube_coord", kFloat8, {kCube, kInt4}, coordinate),
    pure(15327, "cube_coord_llur", kFloat8, {kCube, kInt4}, ordered_coordinate),
    pure(15328, "cube_contains", kBool, {kCube, kCube}, contains),
    pure(15329, "cube_contained", kBool, {kCube, kCube}, swapped<contains>),
    pure(15330, "cube_overlap", kBool, {kCube, kCube}, overlaps),
    pure(15331, "cube_distance", kFloat8, {kCube, kCube}, euclidean),
    pure(15332, "distance_taxicab", kFloat8, {kCube, kCube}, taxicab),
    pure(15333, "distance_chebyshev", kFloat8, {kCube, kCube}, chebyshev),
};

constexpr OperatorInfo kOperators[] = {
    {15380, "=", kCube, kCube, kBool, 15304, 15380, 15381, ComparisonKind::kEqual},
    {15381, "<>", kCube, kCube, kBool, 15305, 15381, 15380, ComparisonKind::kNotEqual},
    {15382, "<", kCube, kCube, kBool, 15306, 15384, 15385, ComparisonKind::kLess},
    {15383, "<=", kCube, kCube, kBool, 15307, 15385, 15384, ComparisonKind::kLessEqual},
    {15384, ">", kCube, kCube, kBool, 15308, 15382, 15383, ComparisonKind::kGreater},
    {15385, ">=", kCube, kCube, kBool, 15309, 15383, 15382, ComparisonKind::kGreaterEqual},
    {15386, "@>", kCube, kCube, kBool, 15328, 15387},
    {15387, "<@", kCube, kCube, kBool, 15329, 15386},
    {15388, "&&", kCube, kCube, kBool, 15330, 15388},
    {15389, "->", kCube, kInt4, kFloat8, 15326},
    {15390, "~>", kCube, kInt4, kFloat8, 15327},
    {15391, "<->", kCube, kCube, kFloat8, 15331, 15391},
    {15392, "<#>", kCube, kCube, kFloat8, 15332, 15392},
    {15393, "<=>", kCube, kCube, kFloat8, 15333, 15393},
};
// clang-format on

constexpr BtreeClass kBtreeClasses[] = {{15430, "cube_ops", 15431, kCube, 15380, "cube_ops"}};
constexpr IndexClass kClasses[] = {{15432,
                                    IndexMethod::kGist,
                                    "gist_cube_ops",
                                    15433,
                                    kCube,
                                    0,
                                    true,
                                    &kCellTerms,
                                    false,
                                    ClassOptions::kNone,
                                    {},
                                    {"=", "&&"}}};

constexpr TypeInfo kInfo = {.oid = kCube,
                            .name = "cube",
                            .sql_name = "cube",
                            .array = kCube + 1,
                            .align = 'd',
                            .io_stem = "cube_"};

constexpr ExtensionType kTypes[] = {{.info = kInfo,
                                     .array = array_row(kInfo, "_cube"),
                                     .ops = kBoxOps,
                                     .classes = kBtreeClasses,
                                     .is_valid = is_box}};

}  // namespace
}  // namespace cube

ExtensionInfo cube_extension() {
  return {.name = "cube",
          .version = "1.5",
          .comment = "data type for multidimensional cubes",
          .first_oid = 15300,
          .last_oid = 15449,
          .types = cube::kTypes,
          .functions = cube::kFunctions,
          .operators = cube::kOperators,
          .classes = cube::kClasses,
          .absent_functions = "g_cube_"};
}

}  // namespace quorate::sql
