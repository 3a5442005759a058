// OVERLAPS, and dates and intervals that are made of parts.
#include <cmath>

#include "values/functions/families.h"
#include "values/types/compare.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

constexpr Oid kTimestamptzToChar = 1770;

Result<Datum> sum_of(EvalContext& ctx, Oid left, Oid right, Args a) {
  if (a[0].is_null() || a[1].is_null()) return Datum::null();
  return find_function(find_operator("+", left, right)->function)->fn(ctx, a.first(2));
}

// A period is two points in any order, or a point and an interval. An unknown point is its end.
template <Oid kType, Oid kFirstEnd, Oid kSecondEnd>
Result<Datum> overlaps(EvalContext& ctx, Args a) {
  const Oid ends[] = {kFirstEnd, kSecondEnd};
  Datum p[] = {a[0], a[1], a[2], a[3]};
  for (const size_t i : {0u, 2u}) {
    if (ends[i / 2] == oid::kInterval) {
      ASSIGN_OR_RETURN(p[i + 1], sum_of(ctx, kType, oid::kInterval, a.subspan(i)));
    }
    if (p[i].is_null() || (!p[i + 1].is_null() && compare(kType, p[i], p[i + 1]) > 0))
      std::swap(p[i], p[i + 1]);
    if (p[i].is_null()) return Datum::null();
  }
  const int order = compare(kType, p[0], p[2]);
  const Datum &later_start = p[order > 0 ? 0 : 2], &earlier_end = p[order > 0 ? 3 : 1];
  if (order != 0 && !earlier_end.is_null() && compare(kType, later_start, earlier_end) < 0)
    return Datum::of_bool(true);
  return p[1].is_null() || p[3].is_null() ? Datum::null() : Datum::of_bool(order == 0);
}

Result<Datum> make_interval(EvalContext&, Args a) {
  const auto part = [&](size_t i) { return i < a.size() ? a[i].as_int() : 0; };
  const double micros = std::rint((a.size() > 6 ? a[6].as_double() : 0) * 1e6);
  Interval v;
  if (!(std::abs(micros) < 0x1p63) || __builtin_add_overflow(part(0) * 12, part(1), &v.months) ||
      __builtin_add_overflow(part(2) * 7, part(3), &v.days) ||
      __builtin_add_overflow(part(4) * kMicrosPerHour + part(5) * kMicrosPerMinute,
                             static_cast<int64_t>(micros), &v.micros))
    return invalid_argument("interval out of range", sqlstate::kDatetimeFieldOverflow);
  return v.to_datum();
}

template <Oid kTime>
Result<Datum> date_at_time(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Datum sum, sum_of(ctx, oid::kDate, kTime, a));
  if (kTime == oid::kTimetz) return sum;
  return cast_value(ctx.io, Type{oid::kTimestamp}, Type{oid::kTimestamptz}, true, sum);
}

Result<Datum> timeofday(EvalContext& ctx, Args) {
  const std::array args = {Datum::of_int(ctx.session->clock_micros()),
                           Datum::view("Dy Mon DD HH24:MI:SS.US YYYY TZ")};
  return find_function(kTimestamptzToChar)->fn(ctx, args);
}

constexpr FunctionInfo kPeriodFunctions[] = {
    // clang-format off
    {1271, "overlaps", 16, {1266, 1266, 1266, 1266}, Volatility::kImmutable, false, overlaps<1266, 1266, 1266>},
    {1304, "overlaps", 16, {1184, 1184, 1184, 1184}, Volatility::kImmutable, false, overlaps<1184, 1184, 1184>},
    {1305, "overlaps", 16, {1184, 1186, 1184, 1186}, Volatility::kStable, false, overlaps<1184, 1186, 1186>},
    {1306, "overlaps", 16, {1184, 1184, 1184, 1186}, Volatility::kStable, false, overlaps<1184, 1184, 1186>},
    {1307, "overlaps", 16, {1184, 1186, 1184, 1184}, Volatility::kStable, false, overlaps<1184, 1186, 1184>},
    {1308, "overlaps", 16, {1083, 1083, 1083, 1083}, Volatility::kImmutable, false, overlaps<1083, 1083, 1083>},
    {1309, "overlaps", 16, {1083, 1186, 1083, 1186}, Volatility::kImmutable, false, overlaps<1083, 1186, 1186>},
    {1310, "overlaps", 16, {1083, 1083, 1083, 1186}, Volatility::kImmutable, false, overlaps<1083, 1083, 1186>},
    {1311, "overlaps", 16, {1083, 1186, 1083, 1083}, Volatility::kImmutable, false, overlaps<1083, 1186, 1083>},
    {2041, "overlaps", 16, {1114, 1114, 1114, 1114}, Volatility::kImmutable, false, overlaps<1114, 1114, 1114>},
    {2042, "overlaps", 16, {1114, 1186, 1114, 1186}, Volatility::kImmutable, false, overlaps<1114, 1186, 1186>},
    {2043, "overlaps", 16, {1114, 1114, 1114, 1186}, Volatility::kImmutable, false, overlaps<1114, 1114, 1186>},
    {2044, "overlaps", 16, {1114, 1186, 1114, 1114}, Volatility::kImmutable, false, overlaps<1114, 1186, 1114>},
    {3464, "make_interval", 1186, {23, 23, 23, 23, 23, 23, 701}, Volatility::kImmutable, true, make_interval, nullptr, 0, false, 7},
    {274, "timeofday", 25, {}, Volatility::kVolatile, true, timeofday},
    {1176, "timestamptz", 1184, {1082, 1083}, Volatility::kStable, true, date_at_time<1083>},
    {1359, "timestamptz", 1184, {1082, 1266}, Volatility::kImmutable, true, date_at_time<1266>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> period_functions() { return kPeriodFunctions; }

}  // namespace quorate::sql
