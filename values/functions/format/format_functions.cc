// to_char, to_date, to_timestamp and to_number as SQL functions.
#include <limits>

#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/functions/format/date_pattern.h"
#include "values/functions/format/number_pattern.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

// Bounds the time and the memory of one call.
constexpr size_t kFormatPatternBytesMax = 64 << 10;

Result<BytesView> pattern_argument(Args a) {
  if (a[1].as_bytes().size() > kFormatPatternBytesMax)
    return unimplemented(fmt::format("a pattern of more than {} bytes", kFormatPatternBytesMax));
  return a[1].as_bytes();
}

Result<Datum> formatted(Result<std::string> text) {
  if (!text.ok()) return text.status();
  return Datum::of_bytes(*text);
}

template <bool kWithZone>
Result<Datum> timestamp_to_char(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(BytesView pattern, pattern_argument(a));
  const int64_t v = a[0].as_int();
  if (pattern.empty() || is_infinite_timestamp(v)) return Datum::null();
  const ZoneOffset zone = kWithZone ? zone_offset_at_utc(ctx.io.time_zone, v) : ZoneOffset();
  return Datum::of_bytes(write_timestamp(v + zone.seconds_east * kMicrosPerSecond, zone, pattern));
}

Result<Datum> interval_to_char(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(BytesView pattern, pattern_argument(a));
  if (pattern.empty()) return Datum::null();
  return formatted(write_interval(Interval::from_datum(a[0]), pattern));
}

Result<Datum> to_date(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(BytesView pattern, pattern_argument(a));
  ASSIGN_OR_RETURN(const ScannedTimestamp t, scan_timestamp(a[0].as_bytes(), pattern));
  if (date_in_range(t.days)) return Datum::of_int(t.days);
  return invalid_argument(fmt::format("date out of range: \"{}\"", a[0].as_bytes()),
                          sqlstate::kDatetimeFieldOverflow);
}

Result<Datum> to_timestamp(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(BytesView pattern, pattern_argument(a));
  ASSIGN_OR_RETURN(const ScannedTimestamp t, scan_timestamp(a[0].as_bytes(), pattern));
  constexpr int64_t kDaysMax = INT64_MAX / kMicrosPerDay - 8;  // leaves room for any zone
  if (t.days >= -kDaysMax && t.days <= kDaysMax) {
    const int64_t local = t.days * kMicrosPerDay + t.micros;
    const int32_t east =
        t.seconds_east ? *t.seconds_east : zone_offset_at_local(ctx.io.time_zone, local);
    const int64_t utc = round_micros(local - east * kMicrosPerSecond, t.precision);
    if (timestamp_in_range(utc)) return Datum::of_int(utc);
  }
  return invalid_argument("timestamp out of range", sqlstate::kDatetimeFieldOverflow);
}

Result<NumberPattern> number_pattern_argument(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(BytesView text, pattern_argument(a));
  ASSIGN_OR_RETURN(NumberPattern pattern, NumberPattern::parse(text));
  if (pattern.currency && ctx.session != nullptr) {
    ASSIGN_OR_RETURN(const std::string locale, ctx.session->setting("lc_monetary"));
    if (!locale.empty() && locale != "C" && locale != "POSIX" && !locale.starts_with("C."))
      return unimplemented(fmt::format("the pattern \"L\" with lc_monetary \"{}\"", locale));
  }
  return pattern;
}

template <typename Int>
Result<Datum> int_to_char(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(NumberPattern p, number_pattern_argument(ctx, a));
  const int64_t v = a[0].as_int();
  // As in PostgreSQL, EEEE rounds an integer as a float, and V multiplies within the type.
  if (p.exponent && sizeof(Int) == 4)
    return formatted(write_float(static_cast<double>(v), false, std::move(p)));
  auto shifted = static_cast<Int>(v);
  for (int i = 0; i < p.shift; ++i) {
    if (i >= std::numeric_limits<Int>::digits10 || __builtin_mul_overflow(shifted, 10, &shifted))
      return invalid_argument(sizeof(Int) == 4 ? "integer out of range" : "bigint out of range",
                              sqlstate::kNumericValueOutOfRange);
  }
  return formatted(write_numeric(Numeric(v), p));
}

Result<Datum> numeric_to_char(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const NumberPattern p, number_pattern_argument(ctx, a));
  return formatted(write_numeric(Numeric::from_datum(a[0]), p));
}

template <bool kSingle>
Result<Datum> float_to_char(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(NumberPattern p, number_pattern_argument(ctx, a));
  return formatted(write_float(a[0].as_double(), kSingle, std::move(p)));
}

Result<Datum> to_number(EvalContext& ctx, Args a) {
  if (a[1].as_bytes().empty()) return Datum::null();
  ASSIGN_OR_RETURN(const NumberPattern p, number_pattern_argument(ctx, a));
  return scan_number(a[0].as_bytes(), p);
}

constexpr FunctionInfo kFormatFunctions[] = {
    // clang-format off
    {2049, "to_char", 25, {1114, 25}, Volatility::kStable, true, timestamp_to_char<false>},
    {1770, "to_char", 25, {1184, 25}, Volatility::kStable, true, timestamp_to_char<true>},
    {1768, "to_char", 25, {1186, 25}, Volatility::kStable, true, interval_to_char},
    {1773, "to_char", 25, {23, 25}, Volatility::kStable, true, int_to_char<int32_t>},
    {1774, "to_char", 25, {20, 25}, Volatility::kStable, true, int_to_char<int64_t>},
    {1772, "to_char", 25, {1700, 25}, Volatility::kStable, true, numeric_to_char},
    {1775, "to_char", 25, {700, 25}, Volatility::kStable, true, float_to_char<true>},
    {1776, "to_char", 25, {701, 25}, Volatility::kStable, true, float_to_char<false>},
    {1780, "to_date", 1082, {25, 25}, Volatility::kStable, true, to_date},
    {1778, "to_timestamp", 1184, {25, 25}, Volatility::kStable, true, to_timestamp},
    {1777, "to_number", 1700, {25, 25}, Volatility::kStable, true, to_number},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> format_functions() { return kFormatFunctions; }

}  // namespace quorate::sql
