#include "values/functions/format/date_pattern.h"

#include "values/functions/format/pattern_text.h"

namespace quorate::sql {
namespace {

std::optional<DateItem> take_date_keyword(std::string_view& pattern) {
  using enum DateItem::Kind;
  using enum DateItem::Calendar;
  // A keyword comes before those that it starts with.
  static constexpr DateItem kKeywords[] = {
      {"A.D.", kEra, 4},
      {"B.C.", kEra, 4},
      {"AD", kEra, 2},
      {"BC", kEra, 2},
      {"A.M.", kHalfDay, 4},
      {"P.M.", kHalfDay, 4},
      {"AM", kHalfDay, 2},
      {"PM", kHalfDay, 2},
      {"CC", kCentury, 2},
      {"DAY", kDayName, 9},
      {"Day", kDayName, 9},
      {"DY", kDayName, 3},
      {"Dy", kDayName, 3},
      {"DDD", kDayOfYear, 3, kGregorian},
      {"DD", kDay, 2, kGregorian},
      {"D", kDayOfWeek, 1, kGregorian},
      {"FF1", kFraction, 1},
      {"FF2", kFraction, 2},
      {"FF3", kFraction, 3},
      {"FF4", kFraction, 4},
      {"FF5", kFraction, 5},
      {"FF6", kFraction, 6},
      {"FX", kFixed, 0},
      {"HH24", kHour24, 2},
      {"HH12", kHour12, 2},
      {"HH", kHour12, 2},
      {"IDDD", kDayOfYear, 3, kIsoWeek},
      {"ID", kDayOfWeek, 1, kIsoWeek},
      {"IW", kWeek, 2, kIsoWeek},
      {"IYYY", kYear, 4, kIsoWeek},
      {"IYY", kYear, 3, kIsoWeek},
      {"IY", kYear, 2, kIsoWeek},
      {"I", kYear, 1, kIsoWeek},
      {"J", kJulianDay, 1},
      {"MI", kMinute, 2},
      {"MM", kMonth, 2, kGregorian},
      {"MONTH", kMonthName, 9, kGregorian},
      {"Month", kMonthName, 9, kGregorian},
      {"MON", kMonthName, 3, kGregorian},
      {"Mon", kMonthName, 3, kGregorian},
      {"MS", kMillis, 3},
      {"OF", kZoneOffset, 2},
      {"Q", kQuarter, 1},
      {"RM", kRomanMonth, 4, kGregorian},
      {"SSSSS", kSecondOfDay, 5},
      {"SSSS", kSecondOfDay, 4},
      {"SS", kSecond, 2},
      {"TZH", kZoneHour, 2},
      {"TZM", kZoneMinute, 2},
      {"TZ", kZoneName, 0},
      {"US", kMicros, 6},
      {"WW", kWeek, 2, kGregorian},
      {"W", kWeekOfMonth, 1, kGregorian},
      {"Y,YYY", kYearWithComma, 4, kGregorian},
      {"YYYY", kYear, 4, kGregorian},
      {"YYY", kYear, 3, kGregorian},
      {"YY", kYear, 2, kGregorian},
      {"Y", kYear, 1, kGregorian},
  };
  if (pattern.empty()) return std::nullopt;
  const std::string_view start = pattern;
  const char first = to_lower(start[0]);
  for (DateItem item : kKeywords) {
    if (to_lower(item.text[0]) != first || !take_keyword(pattern, item.text)) continue;
    item.text = start.substr(0, item.text.size());
    return item;
  }
  return std::nullopt;
}

}  // namespace

std::string_view DateItem::word(int value) const {
  static constexpr std::string_view kRoman[] = {"I",   "II",   "III", "IV", "V",  "VI",
                                                "VII", "VIII", "IX",  "X",  "XI", "XII"};
  static constexpr std::string_view kEras[] = {"AD", "BC", "A.D.", "B.C."};
  static constexpr std::string_view kHalves[] = {"AM", "PM", "A.M.", "P.M."};
  if (kind == Kind::kMonthName) return month_name(value).substr(0, width);
  if (kind == Kind::kDayName) return weekday_name(value).substr(0, width);
  if (kind == Kind::kRomanMonth) return kRoman[value - 1];
  return (kind == Kind::kEra ? kEras : kHalves)[value + (width == 4 ? 2 : 0)];
}

std::vector<DateItem> parse_date_pattern(std::string_view pattern) {
  std::vector<DateItem> items;
  while (!pattern.empty()) {
    const bool compact = take_keyword(pattern, "FM");
    const bool translated = !compact && take_keyword(pattern, "TM");
    std::optional<DateItem> item = take_date_keyword(pattern);
    if (!item) {
      take_literal(pattern, [&](std::string_view c, bool quoted) {
        const bool separator = !quoted && is_date_separator(c[0]);
        items.push_back({c, separator ? DateItem::Kind::kSeparator : DateItem::Kind::kText});
      });
      continue;
    }
    item->compact = compact;
    item->translated = translated;
    if (take_prefix(pattern, "TH")) {
      item->ordinal = DateItem::Ordinal::kUpper;
    } else if (take_prefix(pattern, "th")) {
      item->ordinal = DateItem::Ordinal::kLower;
    } else {
      take_prefix(pattern, "SP");  // has no effect in PostgreSQL either
    }
    items.push_back(*item);
  }
  return items;
}

bool is_date_separator(char c) {
  return is_blank(c) || (c > ' ' && c <= '~' && !is_alpha(c) && !is_digit(c));
}

int64_t first_iso_monday(int64_t year) {
  const int64_t fourth = days_from_civil(year, 1, 4);
  return fourth - (weekday(fourth) + 6) % 7;
}

}  // namespace quorate::sql
