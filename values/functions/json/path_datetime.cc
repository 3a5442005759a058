#include "values/functions/json/path_datetime.h"

#include "fmt/format.h"
#include "values/functions/format/date_pattern.h"
#include "values/functions/json/json_build.h"
#include "values/types/cast.h"
#include "values/types/compare.h"
#include "values/types/json/json.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {
namespace {

Result<Oid> type_of_pattern(std::string_view pattern) {
  using enum DateItem::Kind;
  bool dated = false, timed = false, zoned = false;
  for (const DateItem& item : parse_date_pattern(pattern)) {
    if (item.is_literal() || item.kind == kFixed) continue;
    const bool zone = item.kind == kZoneHour || item.kind == kZoneMinute;
    (zone ? zoned : item.kind >= kHour12 || item.kind == kHalfDay ? timed : dated) = true;
  }
  if (timed && dated) return zoned ? oid::kTimestamptz : oid::kTimestamp;
  if (timed) return zoned ? oid::kTimetz : oid::kTime;
  if (dated && !zoned) return oid::kDate;
  return invalid_argument(dated ? "datetime format is zoned but not timed"
                                : "datetime format is not dated and not timed",
                          sqlstate::kInvalidDatetimeFormat);
}

Result<PathDateTime> read_by_pattern(std::string_view text, std::string_view pattern) {
  ASSIGN_OR_RETURN(const ScannedTimestamp t, scan_timestamp(text, pattern, true));
  PathDateTime out;
  ASSIGN_OR_RETURN(out.type, type_of_pattern(pattern));
  const IoContext io;
  const int32_t east = t.seconds_east.value_or(0);
  const std::string zone = !t.seconds_east
                               ? ""
                               : fmt::format("{}{:02}:{:02}", east < 0 ? '-' : '+',
                                             std::abs(east) / 3600, std::abs(east) / 60 % 60);
  const int64_t micros = round_micros(t.micros, t.precision);
  if (out.type == oid::kTime || out.type == oid::kTimetz) {
    Bytes time;
    time_output(micros, time);
    time += zone;
    json_quote(time, out.json);
    ASSIGN_OR_RETURN(
        out.value, out.type == oid::kTime ? time_input(time, -1, io) : timetz_input(time, -1, io));
    return out;
  }
  if (!date_in_range(t.days))
    return invalid_argument(fmt::format("date out of range: \"{}\"", text),
                            sqlstate::kDatetimeFieldOverflow);
  if (out.type == oid::kDate) {
    out.value = Datum::of_int(t.days);
    put_json(Type{oid::kDate}, out.value, io, &out.json);
    return out;
  }
  ASSIGN_OR_RETURN(const int64_t midnight, timestamp_of_date(t.days));
  out.value = Datum::of_int(midnight + micros - east * kMicrosPerSecond);
  put_json(Type{oid::kTimestamp}, Datum::of_int(midnight + micros), io, &out.json);
  out.json.insert(out.json.find_first_of(" \"", 1), zone);
  return out;
}

}  // namespace

Result<PathDateTime> read_path_datetime(std::string_view text,
                                        const std::optional<std::string>& pattern) {
  if (pattern) return read_by_pattern(text, *pattern);
  if (auto date = read_by_pattern(text, "yyyy-mm-dd"); date.ok()) return date;
  for (const char* date : {"yyyy-mm-dd\"T\"", "yyyy-mm-dd ", ""})
    for (const char* fraction : {"", ".US"})
      for (const char* zone : {"", "TZH:TZM", "TZH"})
        if (auto r = read_by_pattern(text, fmt::format("{}HH24:MI:SS{}{}", date, fraction, zone));
            r.ok())
          return r;
  return invalid_argument(fmt::format("datetime format is not recognized: \"{}\"", text),
                          sqlstate::kInvalidArgumentForSqlJsonDatetimeFunction)
      .with_hint("Use a datetime template argument to specify the input data format.");
}

Result<std::optional<int>> compare_path_datetimes(const PathDateTime& a, const PathDateTime& b,
                                                  const IoContext& io, bool use_zone) {
  const auto is_time = [](Oid t) { return t == oid::kTime || t == oid::kTimetz; };
  if (is_time(a.type) != is_time(b.type)) return std::optional<int>();
  if (a.type == b.type) return std::optional<int>(compare(a.type, a.value, b.value));
  // The type with the higher OID is the wider one.
  const PathDateTime &narrow = a.type < b.type ? a : b, &wide = a.type < b.type ? b : a;
  if (wide.type != oid::kTimestamp && !use_zone)
    return invalid_argument(
               fmt::format("cannot convert value from {} to {} without time zone usage",
                           type_info(narrow.type).name, type_info(wide.type).name),
               sqlstate::kFeatureNotSupported)
        .with_hint("Use *_tz() function for time zone support.");
  const Result<Datum> widened =
      cast_value(io, Type{narrow.type}, Type{wide.type}, true, narrow.value);
  const int c = widened.ok()                ? compare(wide.type, *widened, wide.value)
                : narrow.value.as_int() > 0 ? 1
                                            : -1;
  return std::optional<int>(&narrow == &a ? c : -c);
}

}  // namespace quorate::sql
