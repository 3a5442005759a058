// The fields of dates, times and intervals: extract() and date_part(), date_trunc() and date_bin().
#include "values/functions/time/date_fields.h"

#include <cmath>
#include <optional>

#include "fmt/format.h"
#include "values/types/numbers/numeric.h"
#include "values/types/numbers/numeric_small.h"
#include "values/types/scalar_io.h"
#include "values/types/time/date_time.h"
#include "values/types/time/date_time_fields.h"
#include "values/types/time/interval.h"
#include "values/types/time/zone_text.h"

namespace quorate::sql {
namespace {

// As in PostgreSQL, no more of it counts than of an identifier.
std::string unit_word(std::string_view name) {
  return ascii_lower(name.substr(0, utf8_prefix(name, 63)));
}

using Args = std::span<const Datum>;

Status field_out_of_range(std::string_view what) {
  return invalid_argument(fmt::format("{} out of range", what), sqlstate::kDatetimeFieldOverflow);
}
Status not_recognized(BytesView name, Oid type) {
  return invalid_argument(
      fmt::format("unit \"{}\" not recognized for type {}", unit_word(name), format_type(type)));
}
Status not_supported(BytesView name, Oid type) {
  return invalid_argument(
      fmt::format("unit \"{}\" not supported for type {}", unit_word(name), format_type(type)),
      sqlstate::kFeatureNotSupported);
}

// A field that may be extracted; those that no interval's number has are known by other words.
Result<TimeUnit> field_of(BytesView name, Oid type) {
  const std::string word = unit_word(name);
  if (std::optional<TimeUnit> unit = find_time_unit(word)) return *unit;
  const DateToken* token = find_date_token(word);
  if (token != nullptr && token->word == DateWord::kUnit)
    return static_cast<TimeUnit>(token->value);
  if (token == nullptr || token->word != DateWord::kReserved) return not_recognized(name, type);
  if (token->value == static_cast<int>(Reserved::kEpoch)) return TimeUnit::kEpoch;
  const bool moment = type == oid::kDate || type == oid::kTimestamp || type == oid::kTimestamptz;
  return moment ? not_supported(name, type) : not_recognized(name, type);
}

// ISO 8601: week 1 holds the first Thursday; weeks begin on Monday.
int64_t iso_week_start(int64_t year) {
  int64_t fourth = days_from_civil(year, 1, 4);
  return fourth - (weekday(fourth) + 6) % 7;
}
int64_t iso_year(int64_t days) {
  CivilTime t;
  civil_from_days(days, &t.year, &t.month, &t.day);
  if (days >= iso_week_start(t.year + 1)) return t.year + 1;
  return days < iso_week_start(t.year) ? t.year - 1 : t.year;
}
int64_t shown_year(int64_t year) { return year > 0 ? year : year - 1; }

// extract() gives the exact value, date_part() a double, whose last digits depend on the way it was
// computed.
struct FieldValue {
  FieldValue(int64_t v) : value(v), number(static_cast<double>(v)) {}  // NOLINT: implicit
  FieldValue(__int128 v, int s, double n) : value(v), scale(s), number(n) {}
  __int128 value;
  int scale = 0;  // digits after the point
  double number;
};

FieldValue second_field(TimeUnit f, int64_t second, int64_t micros) {
  const int64_t total = second * kMicrosPerSecond + micros;
  const auto s = static_cast<double>(second), m = static_cast<double>(micros);
  if (f == TimeUnit::kMicrosecond) return total;
  if (f == TimeUnit::kMillisecond) return {total, 3, s * 1000.0 + m / 1000.0};
  return {total, 6, s + m / 1e6};
}

std::optional<FieldValue> clock_field(TimeUnit f, int64_t micros) {
  switch (f) {
    case TimeUnit::kMicrosecond:
    case TimeUnit::kMillisecond:
    case TimeUnit::kSecond:
      return second_field(f, micros / kMicrosPerSecond % 60, micros % kMicrosPerSecond);
    case TimeUnit::kMinute:
      return micros / kMicrosPerMinute % 60;
    case TimeUnit::kHour:
      return micros / kMicrosPerHour;
    default:
      return std::nullopt;
  }
}

std::optional<FieldValue> zone_field(TimeUnit f, int64_t seconds_east) {
  switch (f) {
    case TimeUnit::kZone:
      return seconds_east;
    case TimeUnit::kZoneHour:
      return seconds_east / 3600;
    case TimeUnit::kZoneMinute:
      return seconds_east / 60 % 60;
    default:
      return std::nullopt;
  }
}

std::optional<FieldValue> date_field(TimeUnit f, int64_t days) {
  CivilTime t;
  civil_from_days(days, &t.year, &t.month, &t.day);
  // The ones that count from 1 have no year 0 between them either.
  const auto count = [&](int64_t n) {
    return t.year > 0 ? (t.year + n - 1) / n : -((n - 1 - (t.year - 1)) / n);
  };
  switch (f) {
    case TimeUnit::kDay:
      return t.day;
    case TimeUnit::kMonth:
      return t.month;
    case TimeUnit::kQuarter:
      return (t.month - 1) / 3 + 1;
    case TimeUnit::kYear:
      return shown_year(t.year);
    case TimeUnit::kDecade:
      return t.year >= 0 ? t.year / 10 : -((8 - (t.year - 1)) / 10);
    case TimeUnit::kCentury:
      return count(100);
    case TimeUnit::kMillennium:
      return count(1000);
    case TimeUnit::kWeek:
      return (days - iso_week_start(iso_year(days))) / 7 + 1;
    case TimeUnit::kIsoYear:
      return shown_year(iso_year(days));
    case TimeUnit::kDayOfWeek:
      return weekday(days);
    case TimeUnit::kIsoDayOfWeek:
      return (weekday(days) + 6) % 7 + 1;
    case TimeUnit::kDayOfYear:
      return days - days_from_civil(t.year, 1, 1) + 1;
    case TimeUnit::kJulian:
      return days + kJulianOfEpoch;
    default:
      return std::nullopt;
  }
}

std::optional<FieldValue> interval_field(TimeUnit f, const Interval& v) {
  switch (f) {
    case TimeUnit::kDay:
      return v.days;
    case TimeUnit::kMonth:
      return v.months % 12;
    case TimeUnit::kQuarter:
      return v.months % 12 / 3 + 1;
    case TimeUnit::kYear:
      return v.months / 12;
    case TimeUnit::kDecade:
      return v.months / 120;
    case TimeUnit::kCentury:
      return v.months / 1200;
    case TimeUnit::kMillennium:
      return v.months / 12000;
    case TimeUnit::kEpoch: {
      // Years count 365.25 days, months beyond them 30.
      const int64_t years = v.months / 12, months = v.months % 12;
      const __int128 quarters =
          static_cast<__int128>(years) * 1461 + months * 120 + static_cast<__int128>(v.days) * 4;
      double number = static_cast<double>(v.micros) / 1e6;
      number += 365.25 * 86400 * static_cast<double>(years);
      number += 30.0 * 86400 * static_cast<double>(months);
      number += 86400.0 * v.days;
      return FieldValue{quarters * (kMicrosPerDay / 4) + v.micros, 6, number};
    }
    default:
      return clock_field(f, v.micros);
  }
}

// extract() gives numeric, date_part() the same as double.
template <bool kNumeric>
Result<Datum> present(const std::optional<FieldValue>& v, BytesView name, Oid type) {
  if (!v) return not_supported(name, type);
  if (kNumeric) return small_to_datum(v->value, v->scale);
  return Datum::of_double(v->number);
}

template <bool kNumeric>
Result<Datum> infinite_field(TimeUnit f, bool negative, BytesView name, Oid type) {
  // Fields that grow with time are infinite, others are null.
  switch (f) {
    case TimeUnit::kYear:
    case TimeUnit::kDecade:
    case TimeUnit::kCentury:
    case TimeUnit::kMillennium:
    case TimeUnit::kJulian:
    case TimeUnit::kIsoYear:
    case TimeUnit::kEpoch:
      break;
    default:
      if (type == oid::kDate && (f <= TimeUnit::kHour || f >= TimeUnit::kZone))
        return not_supported(name, type);
      return Datum::null();
  }
  if (!kNumeric) return Datum::of_double(negative ? -INFINITY : INFINITY);
  return Numeric::special(negative ? Numeric::Kind::kMinusInfinity : Numeric::Kind::kInfinity)
      .to_datum();
}

// The Julian day with the time of day as its fraction.
template <bool kNumeric>
Result<Datum> julian_moment(int64_t day, int64_t clock) {
  if (!kNumeric) {
    const auto second = static_cast<double>(clock / kMicrosPerSecond),
               fraction = static_cast<double>(clock % kMicrosPerSecond) / 1e6;
    return Datum::of_double(static_cast<double>(day) + (second + fraction) / 86400.0);
  }
  ASSIGN_OR_RETURN(Datum part,
                   numeric_divide(Numeric(clock).to_datum(), Numeric(kMicrosPerDay).to_datum()));
  return numeric_add(Numeric(day).to_datum(), part);
}

template <Oid kType, bool kNumeric>
Result<Datum> part(EvalContext& ctx, Args a) {
  const BytesView name = a[0].as_bytes();
  ASSIGN_OR_RETURN(const TimeUnit f, field_of(name, kType));
  if (kType == oid::kInterval)
    return present<kNumeric>(interval_field(f, Interval::from_datum(a[1])), name, kType);
  if (kType == oid::kTime || kType == oid::kTimetz) {
    int64_t micros = 0;
    int32_t west = 0;
    if (kType == oid::kTime) {
      micros = a[1].as_int();
    } else {
      std::memcpy(&micros, a[1].as_bytes().data(), 8);
      std::memcpy(&west, a[1].as_bytes().data() + 8, 4);
    }
    std::optional<FieldValue> v = clock_field(f, micros);
    if (f == TimeUnit::kEpoch)
      v = FieldValue{micros + west * kMicrosPerSecond, 6, static_cast<double>(micros) / 1e6 + west};
    if (!v && kType == oid::kTimetz) v = zone_field(f, -west);
    return present<kNumeric>(v, name, kType);
  }

  int64_t moment = a[1].as_int();
  if (kType == oid::kDate) {
    if (is_infinite_date(moment)) return infinite_field<kNumeric>(f, moment < 0, name, kType);
    if (f == TimeUnit::kEpoch)
      return present<kNumeric>((moment - days_from_civil(1970, 1, 1)) * 86400, name, kType);
    return present<kNumeric>(date_field(f, moment), name, kType);
  }
  if (is_infinite_timestamp(moment)) return infinite_field<kNumeric>(f, moment < 0, name, kType);
  if (f == TimeUnit::kEpoch) {
    const __int128 since = static_cast<__int128>(moment) + kEpochMicros;
    return present<kNumeric>(FieldValue{since, 6, static_cast<double>(since) / 1e6}, name, kType);
  }
  std::optional<FieldValue> v;
  if (kType == oid::kTimestamptz) {
    const int32_t offset = zone_offset_at_utc(ctx.io.time_zone, moment).seconds_east;
    moment += offset * kMicrosPerSecond;
    v = zone_field(f, offset);
  }
  const int64_t day = date_of_timestamp(moment), clock = moment - day * kMicrosPerDay;
  if (f == TimeUnit::kJulian) return julian_moment<kNumeric>(day + kJulianOfEpoch, clock);
  if (!v) v = clock_field(f, clock);
  if (!v) v = date_field(f, day);
  return present<kNumeric>(v, name, kType);
}

// date_part() of a date is that of its midnight.
Result<Datum> part_of_date(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(int64_t midnight, timestamp_of_date(a[1].as_int()));
  const Datum args[] = {a[0], Datum::of_int(midnight)};
  return part<oid::kTimestamp, false>(ctx, args);
}

// --- date_trunc, date_bin ---

Result<TimeUnit> truncated_unit(BytesView name, Oid type) {
  if (std::optional<TimeUnit> unit = find_time_unit(unit_word(name))) return *unit;
  return not_recognized(name, type);
}

// A local time. Nothing where the unit cannot be cut to.
std::optional<int64_t> truncate(TimeUnit f, int64_t micros) {
  const int64_t day = date_of_timestamp(micros), clock = micros - day * kMicrosPerDay;
  CivilTime t;
  civil_from_days(day, &t.year, &t.month, &t.day);
  const auto start_of_year = [](int64_t y) { return days_from_civil(y, 1, 1) * kMicrosPerDay; };
  switch (f) {
    case TimeUnit::kMicrosecond:
      return micros;
    case TimeUnit::kMillisecond:
      return micros - clock % 1000;
    case TimeUnit::kSecond:
      return micros - clock % kMicrosPerSecond;
    case TimeUnit::kMinute:
      return micros - clock % kMicrosPerMinute;
    case TimeUnit::kHour:
      return micros - clock % kMicrosPerHour;
    case TimeUnit::kDay:
      return micros - clock;
    case TimeUnit::kWeek:
      return (day - (weekday(day) + 6) % 7) * kMicrosPerDay;
    case TimeUnit::kMonth:
      return days_from_civil(t.year, t.month, 1) * kMicrosPerDay;
    case TimeUnit::kQuarter:
      return days_from_civil(t.year, (t.month - 1) / 3 * 3 + 1, 1) * kMicrosPerDay;
    case TimeUnit::kYear:
      return start_of_year(t.year);
    case TimeUnit::kDecade:
      return start_of_year(t.year > 0 ? t.year / 10 * 10 : -((9 - t.year) / 10 * 10));
    case TimeUnit::kCentury:
      return start_of_year(t.year > 0 ? (t.year + 99) / 100 * 100 - 99
                                      : -((99 - (t.year - 1)) / 100 * 100) + 1);
    case TimeUnit::kMillennium:
      return start_of_year(t.year > 0 ? (t.year + 999) / 1000 * 1000 - 999
                                      : -((999 - (t.year - 1)) / 1000 * 1000) + 1);
    default:
      return std::nullopt;
  }
}

Result<Datum> in_range(int64_t micros) {
  if (!timestamp_in_range(micros)) return field_out_of_range("timestamp");
  return Datum::of_int(micros);
}

Result<Datum> trunc_timestamp(EvalContext&, Args a) {
  if (is_infinite_timestamp(a[1].as_int())) return a[1];
  ASSIGN_OR_RETURN(const TimeUnit f, truncated_unit(a[0].as_bytes(), oid::kTimestamp));
  const std::optional<int64_t> cut = truncate(f, a[1].as_int());
  if (!cut) return not_supported(a[0].as_bytes(), oid::kTimestamp);
  return in_range(*cut);
}

Result<Datum> trunc_in_zone(BytesView name, int64_t utc, const TimeZone* zone) {
  ASSIGN_OR_RETURN(const TimeUnit f, truncated_unit(name, oid::kTimestamptz));
  int64_t offset = zone_offset_at_utc(zone, utc).seconds_east * kMicrosPerSecond;
  const std::optional<int64_t> cut = truncate(f, utc + offset);
  if (!cut) return not_supported(name, oid::kTimestamptz);
  // The beginning of an hour, of which there may be two, is on the moment's own side of a change. A
  // day may have begun on the other.
  if (f >= TimeUnit::kDay) offset = zone_offset_at_local(zone, *cut) * kMicrosPerSecond;
  return in_range(*cut - offset);
}
Result<Datum> trunc_timestamptz(EvalContext& ctx, Args a) {
  if (is_infinite_timestamp(a[1].as_int())) return a[1];
  return trunc_in_zone(a[0].as_bytes(), a[1].as_int(), ctx.io.time_zone);
}
Result<Datum> trunc_timestamptz_zone(EvalContext&, Args a) {
  if (is_infinite_timestamp(a[1].as_int())) return a[1];
  const BytesView name = a[2].as_bytes();
  const std::optional<ZoneText> zone = ZoneText::find(name);
  if (!zone)
    return invalid_argument(
        fmt::format("time zone \"{}\" not recognized", name.substr(0, utf8_prefix(name, 255))));
  const auto used = zone->fixed() ? fixed_time_zone(*zone->fixed()) : zone->zone();
  return trunc_in_zone(a[0].as_bytes(), a[1].as_int(), used.get());
}

Result<Datum> trunc_interval(EvalContext&, Args a) {
  const BytesView name = a[0].as_bytes();
  ASSIGN_OR_RETURN(const TimeUnit f, truncated_unit(name, oid::kInterval));
  Interval v = Interval::from_datum(a[1]);
  const auto months = [&](int n) { return Interval{0, 0, v.months / n * n}.to_datum(); };
  const auto micros = [&](int64_t n) {
    return Interval{v.micros / n * n, v.days, v.months}.to_datum();
  };
  switch (f) {
    case TimeUnit::kMillennium:
      return months(12000);
    case TimeUnit::kCentury:
      return months(1200);
    case TimeUnit::kDecade:
      return months(120);
    case TimeUnit::kYear:
      return months(12);
    case TimeUnit::kQuarter:
      return months(3);
    case TimeUnit::kMonth:
      return months(1);
    case TimeUnit::kDay:
      return Interval{0, v.days, v.months}.to_datum();
    case TimeUnit::kHour:
      return micros(kMicrosPerHour);
    case TimeUnit::kMinute:
      return micros(kMicrosPerMinute);
    case TimeUnit::kSecond:
      return micros(kMicrosPerSecond);
    case TimeUnit::kMillisecond:
      return micros(1000);
    case TimeUnit::kMicrosecond:
      return v.to_datum();
    case TimeUnit::kWeek:
      return not_supported(name, oid::kInterval)
          .with_detail("Months usually have fractional weeks.");
    default:
      return not_supported(name, oid::kInterval);
  }
}

// Both kinds of timestamps: a stride has no months, so no zone matters.
Result<Datum> bin(EvalContext&, Args a) {
  const Interval stride = Interval::from_datum(a[0]);
  const int64_t moment = a[1].as_int(), origin = a[2].as_int();
  if (is_infinite_timestamp(moment)) return a[1];
  if (is_infinite_timestamp(origin)) return field_out_of_range("origin");
  if (stride.months != 0) {
    return invalid_argument("timestamps cannot be binned into intervals containing months or years",
                            sqlstate::kFeatureNotSupported);
  }
  const __int128 length = stride.length(), since = static_cast<__int128>(moment) - origin;
  if (length > INT64_MAX || length < INT64_MIN) return field_out_of_range("interval");
  if (length <= 0) {
    return invalid_argument("stride must be greater than zero", sqlstate::kDatetimeFieldOverflow);
  }
  if (since > INT64_MAX || since < INT64_MIN) return field_out_of_range("interval");
  const __int128 rest = since % length;
  const __int128 start = moment - rest - (rest < 0 ? length : 0);
  if (start < INT64_MIN) return field_out_of_range("timestamp");
  return in_range(static_cast<int64_t>(start));
}

constexpr FunctionInfo kDateFieldsFunctions[] = {
    // clang-format off
    {2021, "date_part", 701, {25, 1114}, Volatility::kImmutable, true, part<oid::kTimestamp, false>},
    {1171, "date_part", 701, {25, 1184}, Volatility::kStable, true, part<oid::kTimestamptz, false>},
    {1384, "date_part", 701, {25, 1082}, Volatility::kImmutable, true, part_of_date},
    {1172, "date_part", 701, {25, 1186}, Volatility::kImmutable, true, part<oid::kInterval, false>},
    {1385, "date_part", 701, {25, 1083}, Volatility::kImmutable, true, part<oid::kTime, false>},
    {1273, "date_part", 701, {25, 1266}, Volatility::kImmutable, true, part<oid::kTimetz, false>},
    {6202, "extract", 1700, {25, 1114}, Volatility::kImmutable, true, part<oid::kTimestamp, true>},
    {6203, "extract", 1700, {25, 1184}, Volatility::kStable, true, part<oid::kTimestamptz, true>},
    {6199, "extract", 1700, {25, 1082}, Volatility::kImmutable, true, part<oid::kDate, true>},
    {6204, "extract", 1700, {25, 1186}, Volatility::kImmutable, true, part<oid::kInterval, true>},
    {6200, "extract", 1700, {25, 1083}, Volatility::kImmutable, true, part<oid::kTime, true>},
    {6201, "extract", 1700, {25, 1266}, Volatility::kImmutable, true, part<oid::kTimetz, true>},
    {2020, "date_trunc", 1114, {25, 1114}, Volatility::kImmutable, true, trunc_timestamp},
    {1217, "date_trunc", 1184, {25, 1184}, Volatility::kStable, true, trunc_timestamptz},
    {1284, "date_trunc", 1184, {25, 1184, 25}, Volatility::kStable, true, trunc_timestamptz_zone},
    {1218, "date_trunc", 1186, {25, 1186}, Volatility::kImmutable, true, trunc_interval},
    {6177, "date_bin", 1114, {1186, 1114, 1114}, Volatility::kImmutable, true, bin},
    {6178, "date_bin", 1184, {1186, 1184, 1184}, Volatility::kImmutable, true, bin},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> date_field_functions() { return kDateFieldsFunctions; }

}  // namespace quorate::sql
