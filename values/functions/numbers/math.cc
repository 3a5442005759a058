// Trigonometry in degrees, hyperbolic functions, buckets, and number theory.
#include <cmath>
#include <numbers>
#include <numeric>

#include "values/functions/families.h"
#include "values/types/compare.h"
#include "values/types/numbers/numeric.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

Status math_range_error(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kNumericValueOutOfRange);
}

constexpr double kDegree = std::numbers::pi / 180, kFinite = std::numeric_limits<double>::max(),
                 kInfinite = std::numeric_limits<double>::infinity();

// Functions in degrees are scaled to be exact at 30, 45 and 60. The scale must come from the same
// library as the value, so the compiler may not compute it.
double at_run_time(double x) {
  const volatile double v = x;
  return v;
}
double small_sine(double x) {
  return std::sin(x * kDegree) / std::sin(at_run_time(30) * kDegree) / 2;
}
double small_cosine(double x) {
  return 1 - (1 - std::cos(x * kDegree)) / (1 - std::cos(at_run_time(60) * kDegree)) / 2;
}
struct OnCircle {
  double sine, cosine;
};
OnCircle on_circle(double degrees) {
  const double turn = std::remainder(degrees, 360), half = std::abs(turn);
  const double x = half > 90 ? 180 - half : half;
  const double sine = x <= 30 ? small_sine(x) : small_cosine(90 - x);
  const double cosine = x <= 60 ? small_cosine(x) : small_sine(90 - x);
  return {std::signbit(turn) ? -sine : sine, half > 90 ? -cosine : cosine};
}
double ratio_on_circle(double x, bool inverse) {
  const OnCircle p = on_circle(std::fmod(x, 360)), unit = on_circle(45);
  const double v = inverse ? p.cosine / p.sine / (unit.cosine / unit.sine)
                           : p.sine / p.cosine / (unit.sine / unit.cosine);
  return v == 0 ? 0 : v;
}
double small_arcsine(double x) { return std::asin(x) / std::asin(at_run_time(0.5)) * 30; }
double small_arccosine(double x) { return std::acos(x) / std::acos(at_run_time(0.5)) * 60; }
double arc_degrees(double radians) { return radians / std::atan(at_run_time(1)) * 45; }

double sind_of(double x) { return on_circle(std::fmod(x, 360)).sine; }
double cosd_of(double x) { return on_circle(x).cosine; }
double tand_of(double x) { return ratio_on_circle(x, false); }
double cotd_of(double x) { return ratio_on_circle(x, true); }
double cot_of(double x) { return 1 / std::tan(x); }
double asind_of(double x) {
  return x < 0 ? -asind_of(-x) : x <= 0.5 ? small_arcsine(x) : 90 - small_arccosine(x);
}
double acosd_of(double x) { return x <= 0.5 ? 90 - asind_of(x) : small_arccosine(x); }
double atand_of(double x) { return arc_degrees(std::atan(x)); }

enum class Accepts : uint8_t { kAll, kFiniteOnly, kUnit, kFromOne };

template <double (*kFunction)(double), Accepts kAccepts = Accepts::kAll>
Result<Datum> real_function(EvalContext&, Args a) {
  const double x = a[0].as_double();
  const double most = kAccepts == Accepts::kUnit         ? 1
                      : kAccepts == Accepts::kFiniteOnly ? kFinite
                                                         : kInfinite;
  if (std::abs(x) > most || (kAccepts == Accepts::kFromOne && x < 1))
    return math_range_error("input is out of range");
  return Datum::of_double(kFunction(x));
}
Result<Datum> atan2_degrees(EvalContext&, Args a) {
  return Datum::of_double(arc_degrees(std::atan2(a[0].as_double(), a[1].as_double())));
}

Result<Datum> checked_datum(Numeric n) {
  ASSIGN_OR_RETURN(n, numeric_checked(std::move(n)));
  return n.to_datum();
}

Result<Datum> factorial(EvalContext&, Args a) {
  constexpr int64_t kLargest = 32177;  // that numeric holds
  if (a[0].as_int() < 0) return math_range_error("factorial of a negative number is undefined");
  if (a[0].as_int() > kLargest) return math_range_error("value overflows numeric format");
  Numeric n;
  mpz_fac_ui(n.coefficient(), static_cast<uint64_t>(a[0].as_int()));
  return n.to_datum();
}

template <bool kMultiple>
Result<Datum> numeric_gcd(EvalContext&, Args a) {
  Numeric x = Numeric::from_datum(a[0]), y = Numeric::from_datum(a[1]);
  if (!x.is_finite() || !y.is_finite()) return Numeric::special(Numeric::Kind::kNaN).to_datum();
  const int scale = std::max(x.scale(), y.scale());
  x.round(scale);
  y.round(scale);
  (kMultiple ? mpz_lcm : mpz_gcd)(x.coefficient(), x.coefficient(), y.coefficient());
  return checked_datum(std::move(x));
}

template <class Int>
Result<Datum> integer_lcm(EvalContext&, Args a) {
  const auto magnitude = [](int64_t v) {
    return v < 0 ? -static_cast<uint64_t>(v) : static_cast<uint64_t>(v);
  };
  const uint64_t x = magnitude(a[0].as_int()), y = magnitude(a[1].as_int());
  Int out = 0;
  if (x != 0 && __builtin_mul_overflow(x / std::gcd(x, y), y, &out))
    return math_range_error(sizeof(Int) == 4 ? "integer out of range" : "bigint out of range");
  return Datum::of_int(out);
}

int least_scale(const Numeric& n) {
  if (n.scale() == 0) return 0;
  const std::string text = n.to_string();
  return static_cast<int>(text.find_last_not_of('0') - text.find('.'));
}
Result<Datum> min_scale(EvalContext&, Args a) {
  const Numeric n = Numeric::from_datum(a[0]);
  return n.is_finite() ? Datum::of_int(least_scale(n)) : Datum::null();
}
Result<Datum> trim_scale(EvalContext&, Args a) {
  Numeric n = Numeric::from_datum(a[0]);
  if (n.is_finite()) n.truncate(least_scale(n));
  return n.to_datum();
}

// From 0, for a value between the bounds.
Result<int64_t> bucket_inside(Args a) {
  const int64_t count = a[3].as_int();
  if (a[0].holds_double()) {
    const double x = a[0].as_double(), from = a[1].as_double(), to = a[2].as_double();
    const auto n = static_cast<double>(count);
    const double bucket = std::isfinite(n * (to - from))
                              ? n * (x - from) / (to - from)
                              : n * ((x / 2 - from / 2) / (to / 2 - from / 2));
    return static_cast<int64_t>(bucket);
  }
  ASSIGN_OR_RETURN(Datum n, numeric_subtract(a[0], a[1]));
  ASSIGN_OR_RETURN(const Datum width, numeric_subtract(a[2], a[1]));
  ASSIGN_OR_RETURN(n, numeric_multiply(n, numeric_of_int(count)));
  ASSIGN_OR_RETURN(n, numeric_integer_divide(n, width));
  return static_cast<int64_t>(Numeric::from_datum(n).to_double());
}

template <Oid kType>
Result<Datum> width_bucket(EvalContext&, Args a) {
  const auto invalid = [](const char* message) {
    return invalid_argument(message, sqlstate::kInvalidArgumentForWidthBucketFunction);
  };
  const auto is_nan = [&](size_t i) {
    return kType == oid::kNumeric ? Numeric::from_datum(a[i]).is_nan()
                                  : std::isnan(a[i].as_double());
  };
  const auto is_infinite = [&](size_t i) {
    return kType == oid::kNumeric ? Numeric::from_datum(a[i]).is_infinite()
                                  : std::isinf(a[i].as_double());
  };
  if (a[3].as_int() <= 0) return invalid("count must be greater than zero");
  if (is_nan(0) || is_nan(1) || is_nan(2))
    return invalid("operand, lower bound, and upper bound cannot be NaN");
  if (is_infinite(1) || is_infinite(2)) return invalid("lower and upper bounds must be finite");
  const int64_t direction = compare(kType, a[2], a[1]);
  if (direction == 0) return invalid("lower bound cannot equal upper bound");
  if (direction * compare(kType, a[0], a[1]) < 0) return Datum::of_int(0);
  int64_t bucket = a[3].as_int();
  if (direction * compare(kType, a[0], a[2]) < 0) {
    ASSIGN_OR_RETURN(bucket, bucket_inside(a));
  }
  if (bucket >= INT32_MAX) return math_range_error("integer out of range");
  return Datum::of_int(bucket + 1);
}

constexpr FunctionInfo kMathFunctions[] = {
    // clang-format off
    {2736, "cosd", 701, {701}, Volatility::kImmutable, true, real_function<cosd_of, Accepts::kFiniteOnly>},
    {1607, "cot", 701, {701}, Volatility::kImmutable, true, real_function<cot_of, Accepts::kFiniteOnly>},
    {2738, "cotd", 701, {701}, Volatility::kImmutable, true, real_function<cotd_of, Accepts::kFiniteOnly>},
    {2735, "sind", 701, {701}, Volatility::kImmutable, true, real_function<sind_of, Accepts::kFiniteOnly>},
    {2737, "tand", 701, {701}, Volatility::kImmutable, true, real_function<tand_of, Accepts::kFiniteOnly>},
    {2732, "acosd", 701, {701}, Volatility::kImmutable, true, real_function<acosd_of, Accepts::kUnit>},
    {2731, "asind", 701, {701}, Volatility::kImmutable, true, real_function<asind_of, Accepts::kUnit>},
    {2733, "atand", 701, {701}, Volatility::kImmutable, true, real_function<atand_of>},
    {2734, "atan2d", 701, {701, 701}, Volatility::kImmutable, true, atan2_degrees},
    {2465, "asinh", 701, {701}, Volatility::kImmutable, true, real_function<::asinh>},
    {2463, "cosh", 701, {701}, Volatility::kImmutable, true, real_function<::cosh>},
    {2462, "sinh", 701, {701}, Volatility::kImmutable, true, real_function<::sinh>},
    {2464, "tanh", 701, {701}, Volatility::kImmutable, true, real_function<::tanh>},
    {2466, "acosh", 701, {701}, Volatility::kImmutable, true, real_function<::acosh, Accepts::kFromOne>},
    {2467, "atanh", 701, {701}, Volatility::kImmutable, true, real_function<::atanh, Accepts::kUnit>},
    {1376, "factorial", 1700, {20}, Volatility::kImmutable, true, factorial},
    {5042, "min_scale", 23, {1700}, Volatility::kImmutable, true, min_scale},
    {5043, "trim_scale", 1700, {1700}, Volatility::kImmutable, true, trim_scale},
    {5048, "gcd", 1700, {1700, 1700}, Volatility::kImmutable, true, numeric_gcd<false>},
    {5049, "lcm", 1700, {1700, 1700}, Volatility::kImmutable, true, numeric_gcd<true>},
    {5046, "lcm", 23, {23, 23}, Volatility::kImmutable, true, integer_lcm<int32_t>},
    {5047, "lcm", 20, {20, 20}, Volatility::kImmutable, true, integer_lcm<int64_t>},
    {320, "width_bucket", 23, {701, 701, 701, 23}, Volatility::kImmutable, true, width_bucket<oid::kFloat8>},
    {2170, "width_bucket", 23, {1700, 1700, 1700, 23}, Volatility::kImmutable, true, width_bucket<oid::kNumeric>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> math_functions() { return kMathFunctions; }

}  // namespace quorate::sql
