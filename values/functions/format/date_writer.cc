// to_char of timestamps and intervals.
#include <cstdlib>

#include "fmt/format.h"
#include "values/functions/format/date_pattern.h"
#include "values/functions/format/pattern_text.h"

namespace quorate::sql {
namespace {

class DateWriter {
 public:
  DateWriter(int64_t local, const ZoneOffset& zone) : zone_(zone), days_(date_of_timestamp(local)) {
    civil_from_days(days_, &year_, &month_, &day_);
    day_of_year_ = days_ - days_from_civil(year_, 1, 1) + 1;
    clock_ = local - days_ * kMicrosPerDay;
  }
  explicit DateWriter(const Interval& v)
      : interval_(true),
        year_(v.months / 12),
        day_of_year_(int64_t{v.months} * 30 + v.days),
        clock_(v.micros),
        month_(v.months % 12),
        day_(v.days) {}

  std::string write(const std::vector<DateItem>& items) const {
    std::string out;
    for (const DateItem& item : items) {
      const std::string text = field(item);
      out += text;
      if (item.ordinal != DateItem::Ordinal::kNone && item.is_number() &&
          item.kind != DateItem::Kind::kZoneMinute && !text.empty())
        out += ordinal_suffix(text, item.ordinal == DateItem::Ordinal::kLower);
    }
    return out;
  }

 private:
  // `sign_apart`: the minus sign does not count toward the width.
  static std::string padded(const DateItem& item, int64_t n, bool sign_apart = false) {
    return fmt::format("{:0{}}", n, item.compact || item.width == 1 ? 1 : item.width + sign_apart);
  }
  static std::string with_sign(const DateItem& item, int64_t n) { return padded(item, n, n < 0); }

  // In the case of the keyword.
  static std::string word(const DateItem& item, int value) {
    std::string s(item.word(value));
    if (item.text[0] >= 'a') {
      s = lower_text(s);
    } else if (item.text[1] < 'a') {
      s = upper_text(s);
    }
    if (!item.compact && (!item.translated || item.kind == DateItem::Kind::kRomanMonth))
      s.resize(item.width, ' ');
    return s;
  }

  int64_t iso_year() const {
    if (days_ < first_iso_monday(year_)) return year_ - 1;
    return days_ < first_iso_monday(year_ + 1) ? year_ : year_ + 1;
  }
  int64_t year(const DateItem& item) const {
    const int64_t y = item.is_iso() ? iso_year() : year_;
    return interval_ || y > 0 ? y : 1 - y;
  }
  int64_t day_of_year(const DateItem& item) const {
    return item.is_iso() ? days_ - first_iso_monday(iso_year()) + 1 : day_of_year_;
  }

  std::string field(const DateItem& item) const {
    using enum DateItem::Kind;
    static constexpr int64_t kPowers[] = {1, 10, 100, 1000, 10'000, 100'000};
    const int64_t hour = clock_ / kMicrosPerHour;
    const int offset = std::abs(zone_.seconds_east);
    const char offset_sign = zone_.seconds_east < 0 ? '-' : '+';
    switch (item.kind) {
      case kText:
      case kSeparator:
        return std::string(item.text);
      case kFixed:
        break;
      case kEra:
        return word(item, year_ <= 0);
      case kHalfDay:
        return word(item, hour % 24 >= 12);
      case kMonthName:
        return word(item, month_);
      case kDayName:
        return word(item, weekday(days_));
      case kRomanMonth:
        // A negative interval counts back from December.
        if (month_ != 0) return word(item, month_ > 0 ? month_ : 13 + month_);
        return year_ == 0 ? "" : word(item, year_ > 0 ? 12 : 1);
      case kZoneName:
        return item.text == "tz" ? lower_text(zone_.abbreviation) : zone_.abbreviation;
      case kZoneOffset:
        if (offset % 3600 == 0)
          return fmt::format("{}{}", offset_sign, padded(item, offset / 3600));
        return fmt::format("{}{}:{:02}", offset_sign, padded(item, offset / 3600),
                           offset / 60 % 60);
      case kZoneHour:
        return fmt::format("{}{:02}", offset_sign, offset / 3600);
      case kZoneMinute:
        return fmt::format("{:02}", offset / 60 % 60);
      case kCentury:
        if (interval_) return with_sign(item, year_ / 100);
        return with_sign(item, (year(item) + 99) / 100 * (year_ > 0 ? 1 : -1));
      case kYear: {
        const int64_t y = year(item);
        return padded(item, item.width == 4 ? y : y % kPowers[item.width], y < 0);
      }
      case kYearWithComma:
        return fmt::format("{},{:03}", year(item) / 1000, year(item) % 1000);
      case kQuarter:
        return month_ == 0 ? "" : padded(item, (month_ - 1) / 3 + 1);
      case kMonth:
        return with_sign(item, month_);
      case kWeek:
        return padded(item, (day_of_year(item) - 1) / 7 + 1);
      case kWeekOfMonth:
        return padded(item, (int64_t{day_} - 1) / 7 + 1);
      case kDayOfYear:
        return padded(item, day_of_year(item));
      case kDay:
        return padded(item, day_);
      case kDayOfWeek:
        return padded(item, weekday(item.is_iso() ? days_ - 1 : days_) + 1);
      case kJulianDay:
        return padded(item, days_ + kJulianOfEpoch);
      case kHour12:
        return padded(item, hour % 12 == 0 ? 12 : hour % 12, hour < 0);
      case kHour24:
        return with_sign(item, hour);
      case kMinute:
        return with_sign(item, clock_ / kMicrosPerMinute % 60);
      case kSecond:
        return with_sign(item, clock_ / kMicrosPerSecond % 60);
      case kSecondOfDay:
        return std::to_string(clock_ / kMicrosPerSecond);
      case kMillis:
      case kMicros:
      case kFraction:
        return fmt::format("{:0{}}", clock_ % kMicrosPerSecond / kPowers[6 - item.width],
                           int{item.width});
    }
    return "";
  }

  bool interval_ = false;
  ZoneOffset zone_;
  int64_t days_ = 0, year_ = 0, day_of_year_ = 0, clock_ = 0;
  int month_ = 0, day_ = 0;
};

}  // namespace

std::string write_timestamp(int64_t local_micros, const ZoneOffset& zone,
                            std::string_view pattern) {
  return DateWriter(local_micros, zone).write(parse_date_pattern(pattern));
}

Result<std::string> write_interval(const Interval& value, std::string_view pattern) {
  using enum DateItem::Kind;
  const std::vector<DateItem> items = parse_date_pattern(pattern);
  for (const DateItem& item : items) {
    for (auto kind :
         {kEra, kMonthName, kDayName, kDayOfWeek, kZoneName, kZoneOffset, kZoneHour, kZoneMinute}) {
      if (item.kind != kind) continue;
      return invalid_argument("invalid format specification for an interval value",
                              sqlstate::kInvalidDatetimeFormat)
          .with_hint("Intervals are not tied to specific calendar dates.");
    }
    if (item.is_iso() || item.kind == kJulianDay)
      return unimplemented(fmt::format("the pattern \"{}\" for an interval", item.text));
  }
  return DateWriter(value).write(items);
}

}  // namespace quorate::sql
