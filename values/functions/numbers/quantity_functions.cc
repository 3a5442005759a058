// Arithmetic of money and pg_lsn.
#include <cmath>

#include "fmt/format.h"
#include "values/functions/type_calls.h"
#include "values/types/numbers/numeric.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace extended {
namespace {

template <class Op>
Result<Datum> money_exact(EvalContext&, Args a) {
  if (std::is_same_v<Op, std::divides<>> && a[1].as_int() == 0) return division_by_zero();
  const __int128 cents = Op()(__int128{a[0].as_int()}, a[1].as_int());
  if (cents < INT64_MIN || cents > INT64_MAX) return out_of_range("money");
  return Datum::of_int(static_cast<int64_t>(cents));
}

template <class Op>
Result<Datum> money_rounded(EvalContext&, Args a) {
  const double factor = a[1].as_double();
  if (std::is_same_v<Op, std::divides<>> && factor == 0) return division_by_zero();
  const double cents = std::rint(Op()(static_cast<double>(a[0].as_int()), factor));
  if (std::isinf(cents) && !std::isinf(factor)) return float_overflow();
  if (!(cents >= -0x1p63 && cents < 0x1p63)) return out_of_range("money");
  return Datum::of_int(static_cast<int64_t>(cents));
}

Result<Datum> money_ratio(EvalContext&, Args a) {
  if (a[1].as_int() == 0) return division_by_zero();
  return Datum::of_double(static_cast<double>(a[0].as_int()) / static_cast<double>(a[1].as_int()));
}

// Of a number below 1000.
std::string number_in_words(int64_t n) {
  static constexpr const char* kSmall[] = {
      "zero",     "one",     "two",     "three",     "four",     "five",    "six",
      "seven",    "eight",   "nine",    "ten",       "eleven",   "twelve",  "thirteen",
      "fourteen", "fifteen", "sixteen", "seventeen", "eighteen", "nineteen"};
  static constexpr const char* kTens[] = {"twenty", "thirty",  "forty",  "fifty",
                                          "sixty",  "seventy", "eighty", "ninety"};
  if (n < 20) return kSmall[n];
  if (n < 100)
    return n % 10 == 0 ? kTens[n / 10 - 2]
                       : fmt::format("{} {}", kTens[n / 10 - 2], kSmall[n % 10]);
  if (n % 100 == 0) return fmt::format("{} hundred", kSmall[n / 100]);
  return fmt::format("{} hundred {}{}", kSmall[n / 100], n % 100 < 20 ? "and " : "",
                     number_in_words(n % 100));
}

Result<Datum> money_words(EvalContext&, Args a) {
  const int64_t dollars = std::abs(a[0].as_int() / 100), cents = std::abs(a[0].as_int() % 100);
  std::string out = a[0].as_int() < 0 ? "minus " : "";
  int64_t unit = 1'000'000'000'000'000;
  for (const char* name :
       {" quadrillion ", " trillion ", " billion ", " million ", " thousand ", ""}) {
    if (dollars / unit % 1000 != 0) out += number_in_words(dollars / unit % 1000) + name;
    unit /= 1000;
  }
  out += fmt::format("{} dollar{} and {} cent{}", dollars == 0 ? "zero" : "",
                     dollars == 1 ? "" : "s", number_in_words(cents), cents == 1 ? "" : "s");
  out[0] = static_cast<char>(out[0] - 'a' + 'A');
  return Datum::of_bytes(out);
}

Datum lsn_as_numeric(const Datum& v) {
  return Numeric::from_int128(from_big_endian(v.as_bytes())).to_datum();
}

Result<Datum> lsn_of_numeric(EvalContext&, Args a) {
  Numeric n = Numeric::from_datum(a[0]);
  if (!n.is_finite()) {
    return invalid_argument(
        fmt::format("cannot convert {} to pg_lsn", n.is_nan() ? "NaN" : "infinity"),
        sqlstate::kFeatureNotSupported);
  }
  n.round(0);
  if (mpz_fits_ulong_p(n.coefficient()) == 0) return invalid_argument("pg_lsn out of range");
  return Datum::of_bytes(big_endian(mpz_get_ui(n.coefficient()), 8));
}

template <bool kAdd>
Result<Datum> lsn_move(EvalContext& ctx, Args a) {
  if (Numeric::from_datum(a[1]).is_nan()) {
    return invalid_argument(kAdd ? "cannot add NaN to pg_lsn" : "cannot subtract NaN from pg_lsn",
                            sqlstate::kFeatureNotSupported);
  }
  ASSIGN_OR_RETURN(const Datum n,
                   (kAdd ? numeric_add : numeric_subtract)(lsn_as_numeric(a[0]), a[1]));
  return lsn_of_numeric(ctx, Args(&n, 1));
}

Result<Datum> lsn_difference(EvalContext&, Args a) {
  return numeric_subtract(lsn_as_numeric(a[0]), lsn_as_numeric(a[1]));
}

constexpr FunctionInfo kQuantityFunctions[] = {
    // clang-format off
    pure(894, "cash_pl", 790, {790, 790}, money_exact<std::plus<>>),
    pure(895, "cash_mi", 790, {790, 790}, money_exact<std::minus<>>),
    pure(866, "cash_mul_int2", 790, {790, 21}, money_exact<std::multiplies<>>),
    pure(864, "cash_mul_int4", 790, {790, 23}, money_exact<std::multiplies<>>),
    pure(3344, "cash_mul_int8", 790, {790, 20}, money_exact<std::multiplies<>>),
    pure(863, "int2_mul_cash", 790, {21, 790}, money_exact<std::multiplies<>>),
    pure(862, "int4_mul_cash", 790, {23, 790}, money_exact<std::multiplies<>>),
    pure(3399, "int8_mul_cash", 790, {20, 790}, money_exact<std::multiplies<>>),
    pure(867, "cash_div_int2", 790, {790, 21}, money_exact<std::divides<>>),
    pure(865, "cash_div_int4", 790, {790, 23}, money_exact<std::divides<>>),
    pure(3345, "cash_div_int8", 790, {790, 20}, money_exact<std::divides<>>),
    pure(846, "cash_mul_flt4", 790, {790, 700}, money_rounded<std::multiplies<>>),
    pure(896, "cash_mul_flt8", 790, {790, 701}, money_rounded<std::multiplies<>>),
    pure(848, "flt4_mul_cash", 790, {700, 790}, swapped<money_rounded<std::multiplies<>>>),
    pure(919, "flt8_mul_cash", 790, {701, 790}, swapped<money_rounded<std::multiplies<>>>),
    pure(847, "cash_div_flt4", 790, {790, 700}, money_rounded<std::divides<>>),
    pure(897, "cash_div_flt8", 790, {790, 701}, money_rounded<std::divides<>>),
    pure(3822, "cash_div_cash", 701, {790, 790}, money_ratio),
    pure(935, "cash_words", 25, {790}, money_words),
    pure(6103, "pg_lsn", 3220, {1700}, lsn_of_numeric),
    pure(5022, "pg_lsn_pli", 3220, {3220, 1700}, lsn_move<true>),
    pure(5023, "numeric_pl_pg_lsn", 3220, {1700, 3220}, swapped<lsn_move<true>>),
    pure(5024, "pg_lsn_mii", 3220, {3220, 1700}, lsn_move<false>),
    pure(3237, "pg_lsn_mi", 1700, {3220, 3220}, lsn_difference),
    pure(3165, "pg_wal_lsn_diff", 1700, {3220, 3220}, lsn_difference),
    // clang-format on
};

}  // namespace
}  // namespace extended

std::span<const FunctionInfo> quantity_functions() { return extended::kQuantityFunctions; }

}  // namespace quorate::sql
