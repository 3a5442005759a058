// The text of a date, a time or an interval cut into its fields, and the words in it. The rules are
// PostgreSQL's, whose forms are many and overlap: what a field means is known only after those
// around it.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::sql {

std::string ascii_lower(std::string_view s);
std::string ascii_upper(std::string_view s);

// What EXTRACT and date_trunc name, and what counts in an interval.
enum class TimeUnit : uint8_t {
  kMicrosecond,
  kMillisecond,
  kSecond,
  kMinute,
  kHour,
  kDay,
  kWeek,
  kMonth,
  kQuarter,
  kYear,
  kDecade,
  kCentury,
  kMillennium,
  kDayOfWeek,
  kIsoDayOfWeek,
  kDayOfYear,
  kIsoYear,
  kEpoch,
  kJulian,
  kZone,
  kZoneHour,
  kZoneMinute,
};

enum class DateWord : uint8_t {
  kMonth,    // value: 1 to 12
  kWeekday,  // value: 0 is Sunday
  kUnit,     // value: a TimeUnit, of the number that follows
  kReserved,
  kHalfDay,  // value: 1 after noon
  kEra,      // value: 1 before Christ
  kIgnored,
  kSummerTime,  // "dst" after a zone
  kIsoTime,     // the "t" of 2020-01-02T03:04
};
enum class Reserved : uint8_t {
  kNow,
  kToday,
  kTomorrow,
  kYesterday,
  kEpoch,
  kInfinity,
  kMinusInfinity,
  kAllBalls
};

struct DateToken {
  std::string_view text;
  DateWord word;
  int value;
};
// Words in lower case. Only the first ten letters count, as in PostgreSQL.
const DateToken* find_date_token(std::string_view word);
std::optional<TimeUnit> find_time_unit(std::string_view word);

struct TextField {
  enum class Kind : uint8_t {
    kNumber,   // "2020", "1.5", also "99.038"
    kDate,     // "2020-01-02", "jan-2-2020", also "america/new_york"
    kTime,     // "3:04:05.6"
    kWord,     // "monday"
    kSpecial,  // "-infinity"
    kSigned,   // "+02:00", "-1.5", "-1-2"
  };
  Kind kind = Kind::kNumber;
  std::string_view text;  // in lower case, without blanks
};

class TextFields {
 public:
  static constexpr size_t kBytesMax = 256, kFieldsMax = 25;
  // False where no date or interval looks so, or it is longer than `bytes_max`.
  bool split(std::string_view text, size_t bytes_max);
  size_t size() const { return size_; }
  const TextField& operator[](size_t i) const { return fields_[i]; }

 private:
  std::array<char, kBytesMax> buffer_;
  std::array<TextField, kFieldsMax> fields_;
  size_t size_ = 0;
};

}  // namespace quorate::sql
