// Functions of dates, times and intervals.
#include <cmath>
#include <optional>

#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/types/cast.h"
#include "values/types/scalar_io.h"
#include "values/types/text/letters.h"
#include "values/types/text_io.h"
#include "values/types/time/date_time.h"
#include "values/types/time/interval.h"
#include "values/types/time/zone_text.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;

Status date_out_of_range(std::string_view what) {
  return invalid_argument(fmt::format("{} out of range", what), sqlstate::kDatetimeFieldOverflow);
}
Result<Datum> int_result(Result<int64_t> r) {
  if (!r.ok()) return r.status();
  return Datum::of_int(*r);
}
Result<Datum> interval_result(Result<Interval> r) {
  if (!r.ok()) return r.status();
  return r->to_datum();
}
Result<Datum> days_result(int64_t days) {
  if (!date_in_range(days)) return date_out_of_range("date");
  return Datum::of_int(days);
}
int64_t day_part(int64_t micros) { return date_of_timestamp(micros) * kMicrosPerDay; }
int64_t within_day(int64_t micros) {
  int64_t r = micros % kMicrosPerDay;
  return r < 0 ? r + kMicrosPerDay : r;
}

// --- the time now ---

Result<Datum> transaction_time(EvalContext& ctx, Args) {
  return Datum::of_int(ctx.io.transaction_micros);
}
Result<Datum> statement_time(EvalContext& ctx, Args) { return Datum::of_int(ctx.statement_micros); }
Result<Datum> clock_time(EvalContext& ctx, Args) {
  return Datum::of_int(ctx.session->clock_micros());
}

// --- arithmetic ---

Result<Datum> date_plus_days(EvalContext&, Args a) {
  return is_infinite_date(a[0].as_int()) ? Result<Datum>(a[0])
                                         : days_result(a[0].as_int() + a[1].as_int());
}
Result<Datum> days_plus_date(EvalContext&, Args a) {
  return is_infinite_date(a[1].as_int()) ? Result<Datum>(a[1])
                                         : days_result(a[0].as_int() + a[1].as_int());
}
Result<Datum> date_minus_days(EvalContext&, Args a) {
  return is_infinite_date(a[0].as_int()) ? Result<Datum>(a[0])
                                         : days_result(a[0].as_int() - a[1].as_int());
}
Result<Datum> date_minus_date(EvalContext&, Args a) {
  if (is_infinite_date(a[0].as_int()) || is_infinite_date(a[1].as_int())) {
    return invalid_argument("cannot subtract infinite dates", sqlstate::kDatetimeFieldOverflow);
  }
  return Datum::of_int(a[0].as_int() - a[1].as_int());
}

// The smallest values stay what they are, as in PostgreSQL: the sum is out of range anyway.
Interval negated(const Interval& v) {
  return {static_cast<int64_t>(-static_cast<uint64_t>(v.micros)),
          static_cast<int32_t>(-static_cast<uint32_t>(v.days)),
          static_cast<int32_t>(-static_cast<uint32_t>(v.months))};
}

template <bool kWithZone, bool kMinus>
Result<Datum> timestamp_plus(EvalContext& ctx, Args a) {
  const Interval v = Interval::from_datum(a[1]);
  return int_result(
      timestamp_add(a[0].as_int(), kMinus ? negated(v) : v, kWithZone, ctx.io.time_zone));
}
template <bool kWithZone>
Result<Datum> interval_plus_timestamp(EvalContext& ctx, Args a) {
  return int_result(
      timestamp_add(a[1].as_int(), Interval::from_datum(a[0]), kWithZone, ctx.io.time_zone));
}
template <bool kMinus>
Result<Datum> date_plus_interval(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(int64_t micros, timestamp_of_date(a[0].as_int()));
  const Interval v = Interval::from_datum(a[1]);
  return int_result(timestamp_add(micros, kMinus ? negated(v) : v, false, nullptr));
}
Result<Datum> interval_plus_date(EvalContext& ctx, Args a) {
  const Datum swapped[] = {a[1], a[0]};
  return date_plus_interval<false>(ctx, swapped);
}
Result<Datum> date_plus_time(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(int64_t micros, timestamp_of_date(a[0].as_int()));
  if (is_infinite_timestamp(micros)) return Datum::of_int(micros);
  micros += a[1].as_int();
  if (!timestamp_in_range(micros)) return date_out_of_range("timestamp");
  return Datum::of_int(micros);
}
Result<Datum> time_plus_date(EvalContext& ctx, Args a) {
  const Datum swapped[] = {a[1], a[0]};
  return date_plus_time(ctx, swapped);
}
// The difference of timestamps counts whole days apart from the rest.
Result<Datum> timestamp_minus_timestamp(EvalContext&, Args a) {
  int64_t x = a[0].as_int(), y = a[1].as_int(), d = 0;
  if (is_infinite_timestamp(x) || is_infinite_timestamp(y)) {
    return invalid_argument("cannot subtract infinite timestamps",
                            sqlstate::kDatetimeFieldOverflow);
  }
  if (__builtin_sub_overflow(x, y, &d)) return date_out_of_range("interval");
  return justify_hours(Interval{d, 0, 0}).to_datum();
}
template <bool kMinus>
Result<Datum> time_plus_interval(EvalContext&, Args a) {
  int64_t micros = Interval::from_datum(a[1]).micros % kMicrosPerDay;
  return Datum::of_int(within_day(kMinus ? a[0].as_int() - micros : a[0].as_int() + micros));
}
Result<Datum> interval_plus_time(EvalContext& ctx, Args a) {
  const Datum swapped[] = {a[1], a[0]};
  return time_plus_interval<false>(ctx, swapped);
}
Result<Datum> time_minus_time(EvalContext&, Args a) {
  return Interval{a[0].as_int() - a[1].as_int(), 0, 0}.to_datum();
}

Result<Datum> interval_plus(EvalContext&, Args a) {
  return interval_result(interval_add(Interval::from_datum(a[0]), Interval::from_datum(a[1])));
}
Result<Datum> interval_minus(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(Interval v, interval_negate(Interval::from_datum(a[1])));
  return interval_result(interval_add(Interval::from_datum(a[0]), v));
}
Result<Datum> interval_negative(EvalContext&, Args a) {
  return interval_result(interval_negate(Interval::from_datum(a[0])));
}
Result<Datum> interval_times(EvalContext&, Args a) {
  return interval_result(interval_multiply(Interval::from_datum(a[0]), a[1].as_double()));
}
Result<Datum> times_interval(EvalContext&, Args a) {
  return interval_result(interval_multiply(Interval::from_datum(a[1]), a[0].as_double()));
}
Result<Datum> interval_over(EvalContext&, Args a) {
  return interval_result(interval_divide(Interval::from_datum(a[0]), a[1].as_double()));
}
template <Interval (*kFn)(Interval)>
Result<Datum> justify(EvalContext&, Args a) {
  const Interval given = Interval::from_datum(a[0]), justified = kFn(given);
  if (justified.length() != given.length()) return date_out_of_range("interval");
  return justified.to_datum();
}

// --- time with time zone ---

struct ZonedTime {
  int64_t micros = 0;
  int32_t west = 0;
  static ZonedTime from_datum(const Datum& d) {
    ZonedTime t;
    std::memcpy(&t.micros, d.as_bytes().data(), 8);
    std::memcpy(&t.west, d.as_bytes().data() + 8, 4);
    return t;
  }
  Datum to_datum() const {
    char b[12];
    std::memcpy(b, &micros, 8);
    std::memcpy(b + 8, &west, 4);
    return Datum::of_bytes({b, 12});
  }
  Datum in_zone(int32_t seconds_east) const {
    const int64_t utc = micros + west * kMicrosPerSecond;
    return ZonedTime{within_day(utc + seconds_east * kMicrosPerSecond), -seconds_east}.to_datum();
  }
};

template <bool kMinus>
Result<Datum> timetz_plus_interval(EvalContext&, Args a) {
  ZonedTime t = ZonedTime::from_datum(a[0]);
  const int64_t micros = Interval::from_datum(a[1]).micros % kMicrosPerDay;
  t.micros = within_day(kMinus ? t.micros - micros : t.micros + micros);
  return t.to_datum();
}
Result<Datum> interval_plus_timetz(EvalContext& ctx, Args a) {
  const Datum swapped[] = {a[1], a[0]};
  return timetz_plus_interval<false>(ctx, swapped);
}
Result<Datum> date_plus_timetz(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(int64_t micros, timestamp_of_date(a[0].as_int()));
  if (is_infinite_timestamp(micros)) return Datum::of_int(micros);
  const ZonedTime t = ZonedTime::from_datum(a[1]);
  micros += t.micros + t.west * kMicrosPerSecond;
  if (!timestamp_in_range(micros)) {
    return invalid_argument("date out of range for timestamp", sqlstate::kDatetimeFieldOverflow);
  }
  return Datum::of_int(micros);
}
Result<Datum> timetz_plus_date(EvalContext& ctx, Args a) {
  const Datum swapped[] = {a[1], a[0]};
  return date_plus_timetz(ctx, swapped);
}

// --- age, zones, making ---

// `x` and `y` are local times; which of them is the earlier moment only their UTC times tell, in the
// hour that is repeated. The difference is taken field by field, and one that is negative borrows
// from the next.
Result<Interval> age_between(int64_t x, int64_t y, bool negative) {
  const CivilTime a = civil_from_micros(x), b = civil_from_micros(y);
  const int64_t sign = negative ? -1 : 1;
  int64_t micros = sign * (within_day(x) - within_day(y)), days = sign * (a.day - b.day),
          months = sign * ((a.year - b.year) * 12 + a.month - b.month);
  while (micros < 0) {
    micros += kMicrosPerDay;
    --days;
  }
  const CivilTime& earlier = negative ? a : b;
  while (days < 0) {
    days += days_in_month(earlier.year, earlier.month);
    --months;
  }
  return Interval{sign * micros, static_cast<int32_t>(sign * days),
                  static_cast<int32_t>(sign * months)};
}
Result<Datum> age_of_local(int64_t x, int64_t y) {
  if (is_infinite_timestamp(x) || is_infinite_timestamp(y)) return date_out_of_range("timestamp");
  return interval_result(age_between(x, y, x < y));
}
Result<Datum> age_of_utc(EvalContext& ctx, int64_t x, int64_t y) {
  if (is_infinite_timestamp(x) || is_infinite_timestamp(y)) return date_out_of_range("timestamp");
  const auto local = [&](int64_t utc) {
    return utc + zone_offset_at_utc(ctx.io.time_zone, utc).seconds_east * kMicrosPerSecond;
  };
  return interval_result(age_between(local(x), local(y), x < y));
}
Result<Datum> age_timestamp(EvalContext&, Args a) {
  return age_of_local(a[0].as_int(), a[1].as_int());
}
Result<Datum> age_timestamptz(EvalContext& ctx, Args a) {
  return age_of_utc(ctx, a[0].as_int(), a[1].as_int());
}
int64_t today(EvalContext& ctx) {
  int64_t now = ctx.io.transaction_micros;
  return day_part(now + zone_offset_at_utc(ctx.io.time_zone, now).seconds_east * kMicrosPerSecond);
}
Result<Datum> age_today(EvalContext& ctx, Args a) {
  return age_of_local(today(ctx), a[0].as_int());
}
Result<Datum> age_today_zone(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(int64_t midnight, timestamptz_of_timestamp(today(ctx), ctx.io.time_zone));
  return age_of_utc(ctx, midnight, a[0].as_int());
}

Result<ZoneText> zone_of(BytesView name) {
  std::optional<ZoneText> zone = ZoneText::find(name);
  if (!zone)
    return invalid_argument(
        fmt::format("time zone \"{}\" not recognized", name.substr(0, utf8_prefix(name, 255))));
  return std::move(*zone);
}
// Seconds east. An interval counts eastward, a zone's text as POSIX does.
Result<int32_t> interval_zone(EvalContext& ctx, const Datum& d) {
  const Interval v = Interval::from_datum(d);
  if (v.months != 0 || v.days != 0) {
    return invalid_argument(fmt::format("interval time zone \"{}\" must not include months or days",
                                        format_interval(v, ctx.io.interval_style)));
  }
  return static_cast<int32_t>(v.micros / kMicrosPerSecond);
}
Result<Datum> shifted(int64_t micros, int64_t seconds) {
  micros += seconds * kMicrosPerSecond;
  if (!timestamp_in_range(micros)) return date_out_of_range("timestamp");
  return Datum::of_int(micros);
}

Result<Datum> zone_timestamp(EvalContext&, Args a) {
  if (is_infinite_timestamp(a[1].as_int())) return a[1];
  ASSIGN_OR_RETURN(const ZoneText zone, zone_of(a[0].as_bytes()));
  return shifted(a[1].as_int(), -zone.offset_at_local(a[1].as_int()));
}
Result<Datum> zone_timestamptz(EvalContext&, Args a) {
  if (is_infinite_timestamp(a[1].as_int())) return a[1];
  ASSIGN_OR_RETURN(const ZoneText zone, zone_of(a[0].as_bytes()));
  return shifted(a[1].as_int(), zone.offset_at_utc(a[1].as_int()));
}
Result<Datum> zone_timetz(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const ZoneText zone, zone_of(a[0].as_bytes()));
  return ZonedTime::from_datum(a[1]).in_zone(zone.offset_at_utc(ctx.io.transaction_micros));
}
template <int kSign>
Result<Datum> interval_zone_timestamp(EvalContext& ctx, Args a) {
  if (is_infinite_timestamp(a[1].as_int())) return a[1];
  ASSIGN_OR_RETURN(const int32_t east, interval_zone(ctx, a[0]));
  return shifted(a[1].as_int(), kSign * int64_t{east});
}
Result<Datum> interval_zone_timetz(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const int32_t east, interval_zone(ctx, a[0]));
  return ZonedTime::from_datum(a[1]).in_zone(east);
}

Status made_out_of_range(std::string_view type, Args a, std::string_view time = "") {
  return invalid_argument(fmt::format("{} out of range: {}-{:02}-{:02}{}", type, a[0].as_int(),
                                      a[1].as_int(), a[2].as_int(), time),
                          sqlstate::kDatetimeFieldOverflow);
}
// Of a year, a month and a day. It may be a little outside the range of a date.
Result<int64_t> days_of(Args a) {
  int64_t y = a[0].as_int(), m = a[1].as_int(), d = a[2].as_int();
  int64_t year = y < 0 ? y + 1 : y;
  if (y == 0 || m < 1 || m > 12 || d < 1 || d > days_in_month(year, static_cast<int>(m))) {
    return invalid_argument(fmt::format("date field value out of range: {}-{:02}-{:02}", y, m, d),
                            sqlstate::kDatetimeFieldOverflow);
  }
  const int64_t days = days_from_civil(year, static_cast<int>(m), static_cast<int>(d));
  if (days < days_from_civil(-4713, 11, 1) || days >= days_from_civil(5874898, 6, 1))
    return made_out_of_range("date", a);
  return days;
}
Result<Datum> make_date(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const int64_t days, days_of(a));
  if (!date_in_range(days)) return made_out_of_range("date", a);
  return Datum::of_int(days);
}
Result<int64_t> clock_of(const Datum& hour, const Datum& minute, const Datum& second) {
  int64_t h = hour.as_int(), m = minute.as_int();
  double s = second.as_double();
  const double micros = std::rint(s * 1e6);
  const bool fits = h >= 0 && h <= 24 && m >= 0 && m <= 59 && micros >= 0 && micros <= 60e6;
  const int64_t clock =
      fits ? h * kMicrosPerHour + m * kMicrosPerMinute + static_cast<int64_t>(micros) : 0;
  if (!fits || clock > kMicrosPerDay) {
    const std::string seconds =
        std::isfinite(s) ? fmt::format("{:02g}", s) : to_text(Type{oid::kFloat8}, second, {});
    return invalid_argument(
        fmt::format("time field value out of range: {}:{:02}:{}", h, m, seconds),
        sqlstate::kDatetimeFieldOverflow);
  }
  return clock;
}
Result<Datum> make_time(EvalContext&, Args a) { return int_result(clock_of(a[0], a[1], a[2])); }
Result<Datum> make_timestamp(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const int64_t days, days_of(a));
  ASSIGN_OR_RETURN(const int64_t clock, clock_of(a[3], a[4], a[5]));
  const Result<int64_t> midnight = timestamp_of_date(days);
  if (midnight.ok() && timestamp_in_range(*midnight + clock))
    return Datum::of_int(*midnight + clock);
  return made_out_of_range(
      "timestamp", a,
      fmt::format(" {}:{:02}:{:02g}", a[3].as_int(), a[4].as_int(), a[5].as_double()));
}
Result<Datum> make_timestamptz(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(Datum local, make_timestamp(ctx, a));
  return int_result(timestamptz_of_timestamp(local.as_int(), ctx.io.time_zone));
}
// The zone as in a date's text: "+02" is east of Greenwich here.
Result<Datum> make_timestamptz_zone(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(Datum local, make_timestamp(ctx, a));
  ASSIGN_OR_RETURN(const int32_t east, literal_zone_offset(a[6].as_bytes(), local.as_int()));
  return shifted(local.as_int(), -int64_t{east});
}
Result<Datum> timestamp_of_epoch(EvalContext&, Args a) {
  double s = a[0].as_double();
  if (std::isnan(s))
    return invalid_argument("timestamp cannot be NaN", sqlstate::kDatetimeFieldOverflow);
  if (std::isinf(s)) return Datum::of_int(s > 0 ? kTimestampInfinity : kTimestampMinusInfinity);
  double micros = std::rint((s + static_cast<double>(days_from_civil(1970, 1, 1)) * 86400) * 1e6);
  if (std::fabs(micros) >= 9.2e18 || !timestamp_in_range(static_cast<int64_t>(micros))) {
    return invalid_argument(fmt::format("timestamp out of range: \"{:g}\"", s),
                            sqlstate::kDatetimeFieldOverflow);
  }
  return Datum::of_int(static_cast<int64_t>(micros));
}
Result<Datum> is_finite_date(EvalContext&, Args a) {
  return Datum::of_bool(!is_infinite_date(a[0].as_int()));
}
Result<Datum> is_finite_timestamp(EvalContext&, Args a) {
  return Datum::of_bool(!is_infinite_timestamp(a[0].as_int()));
}
Result<Datum> always(EvalContext&, Args) { return Datum::of_bool(true); }

constexpr FunctionInfo kDateFunctions[] = {
    // clang-format off
    {1299, "now", 1184, {}, Volatility::kStable, true, transaction_time},
    {2647, "transaction_timestamp", 1184, {}, Volatility::kStable, true, transaction_time},
    {2648, "statement_timestamp", 1184, {}, Volatility::kStable, true, statement_time},
    {2649, "clock_timestamp", 1184, {}, Volatility::kVolatile, true, clock_time},
    {1141, "date_pli", 1082, {1082, 23}, Volatility::kImmutable, true, date_plus_days},
    {2550, "integer_pl_date", 1082, {23, 1082}, Volatility::kImmutable, true, days_plus_date},
    {1142, "date_mii", 1082, {1082, 23}, Volatility::kImmutable, true, date_minus_days},
    {1140, "date_mi", 23, {1082, 1082}, Volatility::kImmutable, true, date_minus_date},
    {2032, "timestamp_pl_interval", 1114, {1114, 1186}, Volatility::kImmutable, true, timestamp_plus<false, false>},
    {2033, "timestamp_mi_interval", 1114, {1114, 1186}, Volatility::kImmutable, true, timestamp_plus<false, true>},
    {1189, "timestamptz_pl_interval", 1184, {1184, 1186}, Volatility::kStable, true, timestamp_plus<true, false>},
    {1190, "timestamptz_mi_interval", 1184, {1184, 1186}, Volatility::kStable, true, timestamp_plus<true, true>},
    {2548, "interval_pl_timestamp", 1114, {1186, 1114}, Volatility::kImmutable, true, interval_plus_timestamp<false>},
    {2549, "interval_pl_timestamptz", 1184, {1186, 1184}, Volatility::kStable, true, interval_plus_timestamp<true>},
    {2071, "date_pl_interval", 1114, {1082, 1186}, Volatility::kImmutable, true, date_plus_interval<false>},
    {2072, "date_mi_interval", 1114, {1082, 1186}, Volatility::kImmutable, true, date_plus_interval<true>},
    {2546, "interval_pl_date", 1114, {1186, 1082}, Volatility::kImmutable, true, interval_plus_date},
    {1272, "datetime_pl", 1114, {1082, 1083}, Volatility::kImmutable, true, date_plus_time},
    {2025, "timestamp", 1114, {1082, 1083}, Volatility::kImmutable, true, date_plus_time},
    {1296, "timedate_pl", 1114, {1083, 1082}, Volatility::kImmutable, true, time_plus_date},
    {1188, "timestamptz_mi", 1186, {1184, 1184}, Volatility::kImmutable, true, timestamp_minus_timestamp},
    {2031, "timestamp_mi", 1186, {1114, 1114}, Volatility::kImmutable, true, timestamp_minus_timestamp},
    {1747, "time_pl_interval", 1083, {1083, 1186}, Volatility::kImmutable, true, time_plus_interval<false>},
    {1748, "time_mi_interval", 1083, {1083, 1186}, Volatility::kImmutable, true, time_plus_interval<true>},
    {1848, "interval_pl_time", 1083, {1186, 1083}, Volatility::kImmutable, true, interval_plus_time},
    {1690, "time_mi_time", 1186, {1083, 1083}, Volatility::kImmutable, true, time_minus_time},
    {1169, "interval_pl", 1186, {1186, 1186}, Volatility::kImmutable, true, interval_plus},
    {1170, "interval_mi", 1186, {1186, 1186}, Volatility::kImmutable, true, interval_minus},
    {1168, "interval_um", 1186, {1186}, Volatility::kImmutable, true, interval_negative},
    {1618, "interval_mul", 1186, {1186, 701}, Volatility::kImmutable, true, interval_times},
    {1624, "mul_d_interval", 1186, {701, 1186}, Volatility::kImmutable, true, times_interval},
    {1326, "interval_div", 1186, {1186, 701}, Volatility::kImmutable, true, interval_over},
    {1175, "justify_hours", 1186, {1186}, Volatility::kImmutable, true, justify<justify_hours>},
    {1295, "justify_days", 1186, {1186}, Volatility::kImmutable, true, justify<justify_days>},
    {2711, "justify_interval", 1186, {1186}, Volatility::kImmutable, true, justify<justify_interval>},
    {2058, "age", 1186, {1114, 1114}, Volatility::kImmutable, true, age_timestamp},
    {1199, "age", 1186, {1184, 1184}, Volatility::kImmutable, true, age_timestamptz},
    {2059, "age", 1186, {1114}, Volatility::kStable, true, age_today},
    {1386, "age", 1186, {1184}, Volatility::kStable, true, age_today_zone},
    {1749, "timetz_pl_interval", 1266, {1266, 1186}, Volatility::kImmutable, true, timetz_plus_interval<false>},
    {1750, "timetz_mi_interval", 1266, {1266, 1186}, Volatility::kImmutable, true, timetz_plus_interval<true>},
    {2547, "interval_pl_timetz", 1266, {1186, 1266}, Volatility::kImmutable, true, interval_plus_timetz},
    {1297, "datetimetz_pl", 1184, {1082, 1266}, Volatility::kImmutable, true, date_plus_timetz},
    {1298, "timetzdate_pl", 1184, {1266, 1082}, Volatility::kImmutable, true, timetz_plus_date},
    {2070, "timezone", 1184, {1186, 1114}, Volatility::kImmutable, true, interval_zone_timestamp<-1>},
    {1026, "timezone", 1114, {1186, 1184}, Volatility::kImmutable, true, interval_zone_timestamp<1>},
    {2037, "timezone", 1266, {25, 1266}, Volatility::kStable, true, zone_timetz},
    {2038, "timezone", 1266, {1186, 1266}, Volatility::kImmutable, true, interval_zone_timetz},
    {2069, "timezone", 1184, {25, 1114}, Volatility::kImmutable, true, zone_timestamp},
    {1159, "timezone", 1114, {25, 1184}, Volatility::kImmutable, true, zone_timestamptz},
    {3846, "make_date", 1082, {23, 23, 23}, Volatility::kImmutable, true, make_date},
    {3847, "make_time", 1083, {23, 23, 701}, Volatility::kImmutable, true, make_time},
    {3461, "make_timestamp", 1114, {23, 23, 23, 23, 23, 701}, Volatility::kImmutable, true, make_timestamp},
    {3462, "make_timestamptz", 1184, {23, 23, 23, 23, 23, 701}, Volatility::kStable, true, make_timestamptz},
    {3463, "make_timestamptz", 1184, {23, 23, 23, 23, 23, 701, 25}, Volatility::kStable, true, make_timestamptz_zone},
    {1158, "to_timestamp", 1184, {701}, Volatility::kImmutable, true, timestamp_of_epoch},
    {1373, "isfinite", 16, {1082}, Volatility::kImmutable, true, is_finite_date},
    {2048, "isfinite", 16, {1114}, Volatility::kImmutable, true, is_finite_timestamp},
    {1389, "isfinite", 16, {1184}, Volatility::kImmutable, true, is_finite_timestamp},
    {1390, "isfinite", 16, {1186}, Volatility::kImmutable, true, always},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> date_time_functions() { return kDateFunctions; }

}  // namespace quorate::sql
