// to_timestamp and to_date: read the fields, then work out the date and the time from them.
#include <algorithm>

#include "fmt/format.h"
#include "values/functions/format/date_pattern.h"
#include "values/functions/format/pattern_text.h"

namespace quorate::sql {
namespace {

Status bad_date_text(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kInvalidDatetimeFormat);
}

// As in PostgreSQL, a field that is zero counts as not given. Each fits 32 bits when it is read.
struct ScannedFields {
  DateItem::Calendar calendar = DateItem::Calendar::kAny;
  int64_t bc = 0, century = 0, year = 0, month = 0, day = 0, julian_day = 0;
  int64_t week = 0, week_of_month = 0, day_of_year = 0;
  int64_t day_of_week = 0;  // 1: Sunday
  int64_t pm = 0, hour = 0, minute = 0, second = 0, second_of_day = 0, millis = 0, micros = 0;
  int64_t zone_sign = 0, zone_hour = 0, zone_minute = 0;
  int year_width = 0, precision = -1;
  bool twelve_hours = false;
};

class DateScanner {
 public:
  DateScanner(std::string_view text, bool exact)
      : text_(text), rest_(text), exact_(exact), fixed_(exact) {}

  Result<ScannedFields> scan(const std::vector<DateItem>& items) {
    for (size_t i = 0; i < items.size(); ++i) {
      if (rest_.empty() && exact_)
        return bad_date_text("input string is too short for datetime format");
      if (rest_.empty()) break;
      item_ = items[i];
      fixed_ = fixed_ || item_.kind == DateItem::Kind::kFixed;
      if (!fixed_ && (i == 0 || !item_.is_literal())) surplus_ += skip_blanks(rest_);
      if (item_.is_literal()) {
        if (exact_ && !rest_.starts_with(item_.text))
          return bad_date_text(fmt::format(
              "unmatched format {} \"{}\"",
              item_.kind == DateItem::Kind::kText ? "character" : "separator", item_.text));
        literal();
        continue;
      }
      const bool ordinal = item_.ordinal != DateItem::Ordinal::kNone;
      exact_width_ = !item_.compact && !ordinal && i + 1 < items.size() &&
                     (items[i + 1].is_number() || is_digit(items[i + 1].text[0]));
      RETURN_IF_ERROR(choose_calendar());
      RETURN_IF_ERROR(field());
      if (ordinal && item_.is_number() && item_.kind != DateItem::Kind::kZoneMinute) {
        take_character(rest_);
        take_character(rest_);
      }
      if (!fixed_) surplus_ = skip_blanks(rest_);
    }
    if (exact_ && !trim_blanks(rest_).empty())
      return bad_date_text("trailing characters remain in input string after datetime format");
    return f_;
  }

 private:
  static int64_t skip_blanks(std::string_view& s) {
    int64_t count = 0;
    for (; !s.empty() && is_blank(s[0]); ++count) s.remove_prefix(1);
    return count;
  }

  // Takes a signed integer of at most `width` bytes, or nothing. Saturates above 32 bits.
  std::optional<int64_t> take_integer(size_t width = std::string_view::npos) {
    const std::string_view s = rest_.substr(0, width);
    const size_t first = s.starts_with('-') || s.starts_with('+') ? 1 : 0;
    size_t at = first;
    int64_t n = 0;
    for (; at < s.size() && is_digit(s[at]); ++at)
      n = std::min(n * 10 + (s[at] - '0'), int64_t{1} << 40);
    if (at == first) return std::nullopt;
    rest_.remove_prefix(at);
    return s[0] == '-' ? -n : n;
  }

  void literal() {
    const bool takes = item_.kind == DateItem::Kind::kSeparator
                           ? !rest_.empty() && is_date_separator(rest_[0])
                           : surplus_ <= 0;
    if (fixed_ || takes) {
      take_character(rest_);
    } else {
      --surplus_;
    }
  }

  Status choose_calendar() {
    if (item_.calendar == DateItem::Calendar::kAny) return {};
    if (f_.calendar != DateItem::Calendar::kAny && f_.calendar != item_.calendar) {
      return bad_date_text("invalid combination of date conventions")
          .with_hint(
              "Do not mix Gregorian and ISO week date conventions in a formatting template.");
    }
    f_.calendar = item_.calendar;
    return {};
  }

  Status invalid(std::string_view value, std::string detail) const {
    return bad_date_text(fmt::format("invalid value \"{}\" for \"{}\"", value, item_.text))
        .with_detail(std::move(detail));
  }

  Status set(int64_t& target, int64_t value) const {
    if (value < INT32_MIN || value > INT32_MAX) {
      return invalid_argument(
                 fmt::format("value for \"{}\" in source string is out of range", item_.text),
                 sqlstate::kDatetimeFieldOverflow)
          .with_detail(fmt::format("Value must be in the range {} to {}.", INT32_MIN, INT32_MAX));
    }
    if (target != 0 && target != value) {
      return bad_date_text(fmt::format("conflicting values for \"{}\" field in formatting string",
                                       item_.text))
          .with_detail("This value contradicts a previous setting for the same field type.");
    }
    target = value;
    return {};
  }

  Status number(int64_t& target) {
    static constexpr char kHint[] =
        "If your source string is not fixed-width, try using the \"FM\" modifier.";
    const bool had_blanks = skip_blanks(rest_) > 0;
    const size_t width = item_.width, available = rest_.size();
    if (exact_width_ && available < width) {
      return bad_date_text(
                 fmt::format("source string too short for \"{}\" formatting field", item_.text))
          .with_detail(
              fmt::format("Field requires {} characters, but only {} remain.", width, available))
          .with_hint(kHint);
    }
    const std::string_view shown = rest_.substr(0, next_character(rest_, width - 1));
    const std::optional<int64_t> n = take_integer(exact_width_ ? width : available);
    if (!n && !(exact_width_ && had_blanks)) return invalid(shown, "Value must be an integer.");
    if (const size_t used = available - rest_.size(); n && exact_width_ && used < width) {
      return invalid(shown,
                     fmt::format("Field requires {} characters, but only {} could be parsed.",
                                 width, used))
          .with_hint(kHint);
    }
    return set(target, n.value_or(0));
  }

  // Tries the highest value first, so that VIII is not taken for V.
  Status word(int64_t& target, int lowest, int highest) {
    for (int value = highest; value >= lowest; --value) {
      const std::string_view name = item_.word(value);
      if (!equals_ignoring_case(rest_.substr(0, name.size()), name)) continue;
      rest_.remove_prefix(name.size());
      return set(target, value);
    }
    return invalid(rest_.substr(0, rest_.find_first_of(" \t\n\r\f")),
                   "The given value did not match any of the allowed values for this field.");
  }

  Status fraction(int64_t& target, size_t digits) {
    const size_t before = rest_.size();
    RETURN_IF_ERROR(number(target));
    for (size_t i = before - rest_.size(); i < digits; ++i) target *= 10;
    return {};
  }

  // A short year is the one nearest to 2020.
  Status year() {
    const size_t before = rest_.size();
    RETURN_IF_ERROR(number(f_.year));
    f_.year_width = item_.width;
    if (item_.width == 4 || before - rest_.size() >= 4) return {};
    f_.year += f_.year >= 520 ? 1000 : f_.year >= 70 && f_.year < 100 ? 1900 : 2000;
    return {};
  }

  Status year_with_comma() {
    skip_blanks(rest_);
    const std::optional<int64_t> thousands = take_integer();
    const bool comma = take_prefix(rest_, ",");
    skip_blanks(rest_);
    const std::optional<int64_t> ones = take_integer(3);
    if (!thousands || !comma || !ones) return bad_date_text("invalid input string for \"Y,YYY\"");
    f_.year_width = 4;
    return set(f_.year, *thousands * 1000 + *ones);
  }

  Status zone_hour() {
    // A separator of the pattern may have taken the minus sign.
    const bool minus_taken = surplus_ > 0 && text_[text_.size() - rest_.size() - 1] == '-';
    const bool plus = take_prefix(rest_, "+") || take_prefix(rest_, " ");
    f_.zone_sign = !plus && (take_prefix(rest_, "-") || minus_taken) ? -1 : 1;
    return number(f_.zone_hour);
  }

  Status field() {
    using enum DateItem::Kind;
    switch (item_.kind) {
      case kText:
      case kSeparator:
      case kFixed:
        break;
      case kEra:
        return word(f_.bc, 0, 1);
      case kHalfDay:
        f_.twelve_hours = true;
        return word(f_.pm, 0, 1);
      case kMonthName:
      case kRomanMonth:
        return word(f_.month, 1, 12);
      case kDayName:
        RETURN_IF_ERROR(word(f_.day_of_week, 0, 6));
        ++f_.day_of_week;
        break;
      case kDayOfWeek:
        RETURN_IF_ERROR(number(f_.day_of_week));
        if (item_.is_iso()) f_.day_of_week = f_.day_of_week >= 7 ? 1 : f_.day_of_week + 1;
        break;
      case kZoneName:
      case kZoneOffset:
        return invalid_argument(
            fmt::format("formatting field \"{}\" is only supported in to_char", item_.text),
            sqlstate::kFeatureNotSupported);
      case kZoneHour:
        return zone_hour();
      case kZoneMinute:
        if (f_.zone_sign == 0) f_.zone_sign = 1;
        return number(f_.zone_minute);
      case kCentury:
        return number(f_.century);
      case kYear:
        return year();
      case kYearWithComma:
        return year_with_comma();
      case kQuarter: {
        int64_t unused = 0;
        return number(unused);
      }
      case kMonth:
        return number(f_.month);
      case kWeek:
        return number(f_.week);
      case kWeekOfMonth:
        return number(f_.week_of_month);
      case kDayOfYear:
        return number(f_.day_of_year);
      case kDay:
        return number(f_.day);
      case kJulianDay:
        return number(f_.julian_day);
      case kHour12:
        f_.twelve_hours = true;
        return number(f_.hour);
      case kHour24:
        return number(f_.hour);
      case kMinute:
        return number(f_.minute);
      case kSecond:
        return number(f_.second);
      case kSecondOfDay:
        return number(f_.second_of_day);
      case kMillis:
        return fraction(f_.millis, 3);
      case kMicros:
        return fraction(f_.micros, 6);
      case kFraction:
        f_.precision = item_.width;
        return fraction(f_.micros, 6);
    }
    return {};
  }

  std::string_view text_, rest_;
  ScannedFields f_;
  DateItem item_;
  const bool exact_;
  bool fixed_ = false;        // FX was seen
  bool exact_width_ = false;  // digits follow the item directly
  int64_t surplus_ = 0;  // characters skipped since the last field, less the pattern's literals
};

Status field_value_out_of_range(std::string_view text) {
  return invalid_argument(fmt::format("date/time field value out of range: \"{}\"", text),
                          sqlstate::kDatetimeFieldOverflow);
}

// 0 is 1 BC.
int64_t scanned_year(const ScannedFields& f) {
  const int64_t era = f.bc != 0 ? -1 : 1, century = f.century * era;
  if (century == 0 || (f.year != 0 && f.year_width > 2)) return f.year * era + (f.year * era < 0);
  if (f.year == 0) return (century > 0 ? century - 1 : century) * 100 + 1;
  const int64_t within = f.year % 100 == 0 ? 100 : f.year % 100;
  return century > 0 ? (century - 1) * 100 + within : (century + 1) * 100 - within + 1;
}

// Where fields overlap, month and day win over weeks, and weeks over the Julian day.
Result<int64_t> scanned_days(const ScannedFields& f, std::string_view text) {
  const bool iso = f.calendar == DateItem::Calendar::kIsoWeek;
  int64_t year = scanned_year(f), month = 1, day = 1;
  bool has_year = f.year != 0 || f.century != 0;
  const auto move_to = [&](int64_t days) {
    int m = 0, d = 0;
    civil_from_days(days, &year, &m, &d);
    month = m;
    day = d;
    has_year = true;
  };
  if (f.julian_day != 0) move_to(f.julian_day - kJulianOfEpoch);
  if (iso && f.week != 0) {
    const int64_t after_monday = f.day_of_week == 0 ? 0 : f.day_of_week > 1 ? f.day_of_week - 2 : 6;
    move_to(first_iso_monday(year) + (f.week - 1) * 7 + after_monday);
  }
  if (f.day != 0) day = f.day;
  if (f.week_of_month != 0) day = f.week_of_month * 7 - 6;
  if (f.month != 0) month = f.month;
  int64_t nth = !iso && f.week != 0 ? f.week * 7 - 6 : f.day_of_year;
  if (nth != 0 && (month <= 1 || day <= 1)) {
    if (year == 0 && f.bc == 0)
      return bad_date_text("cannot calculate day of year without year information");
    if (iso) {
      move_to(first_iso_monday(year) + nth - 1);
    } else {
      int m = 1;
      for (; m <= 12 && nth > days_in_month(year, m); ++m) nth -= days_in_month(year, m);
      if (month <= 1) month = m;
      if (day <= 1) day = nth;
    }
  }
  if (month < 1 || month > 12 || day < 1 ||
      day > (has_year ? days_in_month(year, static_cast<int>(month)) : 31))
    return field_value_out_of_range(text);
  return days_from_civil(year, static_cast<int>(month), 1) + day - 1;
}

}  // namespace

Result<ScannedTimestamp> scan_timestamp(std::string_view text, std::string_view pattern,
                                        bool exact) {
  for (size_t at = 0, quotes = 0; exact && at < pattern.size(); ++at) {
    quotes += pattern[at] == '"';
    const bool allowed = std::string_view("-./,':; \"").find(pattern[at]) != std::string_view::npos;
    if (quotes % 2 == 0 && !allowed && is_date_separator(pattern[at]))
      return bad_date_text(fmt::format("invalid datetime format separator: \"{}\"", pattern[at]));
  }
  ASSIGN_OR_RETURN(const ScannedFields f,
                   DateScanner(text, exact).scan(parse_date_pattern(pattern)));
  int64_t hour = f.hour != 0 ? f.hour : f.second_of_day / 3600;
  const int64_t minute = f.minute != 0 ? f.minute : f.second_of_day / 60 % 60;
  const int64_t second = f.second != 0 ? f.second : f.second_of_day % 60;
  const int64_t micros = f.millis * 1000 + f.micros;
  if (f.twelve_hours) {
    if (hour < 1 || hour > 12) {
      return bad_date_text(fmt::format("hour \"{}\" is invalid for the 12-hour clock", hour))
          .with_hint("Use the 24-hour clock, or give an hour between 1 and 12.");
    }
    hour = hour % 12 + f.pm * 12;
  }
  ScannedTimestamp out;
  ASSIGN_OR_RETURN(out.days, scanned_days(f, text));
  const auto below = [](int64_t n, int64_t end) { return n >= 0 && n < end; };
  if (!below(hour, 24) || !below(minute, 60) || !below(second, 60) ||
      !below(micros, kMicrosPerSecond))
    return field_value_out_of_range(text);
  if (!below(f.zone_hour, 16) || !below(f.zone_minute, 60))
    return invalid_argument(fmt::format("time zone displacement out of range: \"{}\"", text),
                            sqlstate::kInvalidTimeZoneDisplacement);
  out.micros = ((hour * 60 + minute) * 60 + second) * kMicrosPerSecond + micros;
  out.precision = f.precision;
  if (f.zone_sign != 0)
    out.seconds_east = static_cast<int32_t>(f.zone_sign * (f.zone_hour * 60 + f.zone_minute) * 60);
  return out;
}

}  // namespace quorate::sql
