// Patterns of dates and times, such as 'YYYY-MM-DD HH24:MI'. Names are English.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "values/types/time/date_time.h"
#include "values/types/time/time_zone.h"

namespace quorate::sql {

// A keyword with its modifiers, or one literal character.
struct DateItem {
  enum class Kind : uint8_t {
    kText,
    kSeparator,  // a blank or punctuation outside quotes
    kFixed,      // FX
    kEra,
    kHalfDay,
    kMonthName,
    kDayName,
    kRomanMonth,
    kZoneName,
    kZoneOffset,
    kZoneHour,
    // The rest start with a digit.
    kZoneMinute,
    kCentury,
    kYear,
    kYearWithComma,
    kQuarter,
    kMonth,
    kWeek,
    kWeekOfMonth,
    kDayOfYear,
    kDay,
    kDayOfWeek,
    kJulianDay,
    kHour12,
    kHour24,
    kMinute,
    kSecond,
    kSecondOfDay,
    kMillis,
    kMicros,
    kFraction,  // FF1 to FF6
  };
  enum class Calendar : uint8_t { kAny, kGregorian, kIsoWeek };
  enum class Ordinal : uint8_t { kNone, kUpper, kLower };

  std::string_view text;  // as the pattern spells it
  Kind kind = Kind::kText;
  uint8_t width = 0;
  Calendar calendar = Calendar::kAny;
  Ordinal ordinal = Ordinal::kNone;  // TH
  bool compact = false;              // FM
  bool translated = false;           // TM

  bool is_literal() const { return kind <= Kind::kSeparator; }
  bool is_number() const { return kind >= Kind::kZoneMinute; }
  bool is_iso() const { return calendar == Calendar::kIsoWeek; }
  // The word for a value: months count from 1, weekdays from 0; BC and PM are 1.
  std::string_view word(int value) const;
};

// Every text is a pattern. The items point into it.
std::vector<DateItem> parse_date_pattern(std::string_view pattern);
bool is_date_separator(char c);
// The Monday of the year's first ISO week, in days since 2000-01-01.
int64_t first_iso_monday(int64_t year);

std::string write_timestamp(int64_t local_micros, const ZoneOffset& zone, std::string_view pattern);
// 22007 or 0A000 for keywords that need a calendar date.
Result<std::string> write_interval(const Interval& value, std::string_view pattern);

struct ScannedTimestamp {
  int64_t days = 0;    // may be out of the range of dates
  int64_t micros = 0;  // since midnight
  std::optional<int32_t> seconds_east;
  int32_t precision = -1;
};
// 22007 for text that does not fit the pattern, 22008 and 22009 for fields out of range.
// `exact`: as the SQL standard has it, literals must match and nothing may be left over.
Result<ScannedTimestamp> scan_timestamp(std::string_view text, std::string_view pattern,
                                        bool exact = false);

}  // namespace quorate::sql
