#include "values/types/time/interval.h"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <span>

#include "fmt/format.h"
#include "values/types/scan.h"
#include "values/types/time/date_time_fields.h"

namespace quorate::sql {
namespace {

// The bits of an interval's modifier, PostgreSQL's.
constexpr int kIntervalMonth = 1 << 1, kIntervalYear = 1 << 2, kIntervalDay = 1 << 3,
              kIntervalHour = 1 << 10, kIntervalMinute = 1 << 11, kIntervalSecond = 1 << 12,
              kAllIntervalFields = 0x7fff, kFullPrecision = 0xffff;

Status interval_out_of_range() {
  return invalid_argument("interval out of range", sqlstate::kDatetimeFieldOverflow);
}

// --- input ---
//
// The fields are read from the last to the first, so that a unit is known before its number; what
// does not fit that way may still be ISO 8601's form.

enum class IntervalFailure : uint8_t { kNone, kFormat, kRange };

bool fits_int32(int64_t v) { return v >= INT32_MIN && v <= INT32_MAX; }

// Fields on their way to an interval; each function is false where one overflows. Fractions of a
// unit go down to the next smaller ones, with the rounding of PostgreSQL.
struct Sum {
  int64_t micros = 0;
  int32_t days = 0, months = 0, years = 0;

  bool add_time(int64_t whole, double fraction, int64_t unit) {
    int64_t product = 0;
    return !__builtin_mul_overflow(whole, unit, &product) &&
           !__builtin_add_overflow(micros, product, &micros) && add_part_of_time(fraction, unit);
  }
  bool add_part_of_time(double fraction, int64_t unit) {
    fraction *= static_cast<double>(unit);
    auto whole = static_cast<int64_t>(fraction);
    fraction -= static_cast<double>(whole);
    if (fraction > 0.5) ++whole;
    if (fraction < -0.5) --whole;
    return !__builtin_add_overflow(micros, whole, &micros);
  }
  bool add_days(int64_t whole, double fraction, int32_t unit) {
    int32_t product = 0;
    return fits_int32(whole) &&
           !__builtin_mul_overflow(static_cast<int32_t>(whole), unit, &product) &&
           !__builtin_add_overflow(days, product, &days) && add_part_of_days(fraction, unit);
  }
  bool add_part_of_days(double fraction, int32_t unit) {
    fraction *= unit;
    const auto whole = static_cast<int32_t>(fraction);
    return !__builtin_add_overflow(days, whole, &days) &&
           add_part_of_time(fraction - whole, kMicrosPerDay);
  }
  bool add_months(int64_t whole, double fraction) {
    return fits_int32(whole) &&
           !__builtin_add_overflow(months, static_cast<int32_t>(whole), &months) &&
           add_part_of_days(fraction, 30);
  }
  bool add_years(int64_t whole, double fraction, int32_t unit) {
    int32_t product = 0;
    return fits_int32(whole) &&
           !__builtin_mul_overflow(static_cast<int32_t>(whole), unit, &product) &&
           !__builtin_add_overflow(years, product, &years) &&
           !__builtin_add_overflow(months, static_cast<int32_t>(std::rint(fraction * unit * 12)),
                                   &months);
  }
  bool negate() {
    if (micros == INT64_MIN || days == INT32_MIN || months == INT32_MIN || years == INT32_MIN)
      return false;
    micros = -micros, days = -days, months = -months, years = -years;
    return true;
  }

  IntervalFailure add(TimeUnit unit, int64_t whole, double fraction) {
    bool ok = false;
    switch (unit) {
      case TimeUnit::kMicrosecond:
        ok = add_time(whole, fraction, 1);
        break;
      case TimeUnit::kMillisecond:
        ok = add_time(whole, fraction, 1000);
        break;
      case TimeUnit::kSecond:
        ok = add_time(whole, fraction, kMicrosPerSecond);
        break;
      case TimeUnit::kMinute:
        ok = add_time(whole, fraction, kMicrosPerMinute);
        break;
      case TimeUnit::kHour:
        ok = add_time(whole, fraction, kMicrosPerHour);
        break;
      case TimeUnit::kDay:
        ok = add_days(whole, 0, 1) && add_part_of_time(fraction, kMicrosPerDay);
        break;
      case TimeUnit::kWeek:
        ok = add_days(whole, fraction, 7);
        break;
      case TimeUnit::kMonth:
        ok = add_months(whole, fraction);
        break;
      case TimeUnit::kYear:
        ok = add_years(whole, fraction, 1);
        break;
      case TimeUnit::kDecade:
        ok = add_years(whole, fraction, 10);
        break;
      case TimeUnit::kCentury:
        ok = add_years(whole, fraction, 100);
        break;
      case TimeUnit::kMillennium:
        ok = add_years(whole, fraction, 1000);
        break;
      default:
        return IntervalFailure::kFormat;
    }
    return ok ? IntervalFailure::kNone : IntervalFailure::kRange;
  }
};

// The unit of a number that has none: the smallest that the modifier names.
TimeUnit default_unit(int range) {
  if (range == kAllIntervalFields || (range & kIntervalSecond) != 0) return TimeUnit::kSecond;
  if ((range & kIntervalMinute) != 0) return TimeUnit::kMinute;
  if ((range & kIntervalHour) != 0) return TimeUnit::kHour;
  if ((range & kIntervalDay) != 0) return TimeUnit::kDay;
  if ((range & kIntervalMonth) != 0) return TimeUnit::kMonth;
  return (range & kIntervalYear) != 0 ? TimeUnit::kYear : TimeUnit::kSecond;
}

// A number with its sign at the beginning of a text, which loses it.
bool take_int(std::string_view* s, int64_t* v) {
  if (s->starts_with('+')) s->remove_prefix(1);
  *v = 0;
  const auto [end, error] = std::from_chars(s->data(), s->data() + s->size(), *v);
  if (error == std::errc::result_out_of_range) return false;
  s->remove_prefix(static_cast<size_t>(end - s->data()));
  return true;
}

IntervalFailure read_unit_fraction(std::string_view s, double* out) {
  *out = 0;
  if (s == ".") return IntervalFailure::kNone;
  const auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), *out);
  return error == std::errc() && end == s.data() + s.size() ? IntervalFailure::kNone
                                                            : IntervalFailure::kFormat;
}

constexpr uint32_t bit(TimeUnit u) { return 1u << static_cast<int>(u); }
constexpr uint32_t kSeconds =
    bit(TimeUnit::kSecond) | bit(TimeUnit::kMillisecond) | bit(TimeUnit::kMicrosecond);

class IntervalDecoder {
 public:
  IntervalDecoder(const TextFields& fields, int range, IntervalStyle style)
      : fields_(fields), range_(range) {
    // SQL's form has one sign for all fields, where no other field has one.
    if (style != IntervalStyle::kSqlStandard || fields.size() == 0) return;
    all_negative_ = fields[0].text[0] == '-';
    for (size_t i = 1; i < fields.size(); ++i)
      all_negative_ &= fields[i].text[0] != '-' && fields[i].text[0] != '+';
  }

  IntervalFailure decode(Sum* out) {
    bool ago = false;
    for (size_t i = fields_.size(); i-- > 0;) {
      const TextField& f = fields_[i];
      found_ = 0;
      switch (f.kind) {
        case Kind::kTime: {
          if (IntervalFailure e = take_clock(f.text); e != IntervalFailure::kNone) return e;
          break;
        }
        case Kind::kWord:
        case Kind::kSpecial:
          if (f.text == "ago") {
            ago = true;
            unit_ = TimeUnit::kZone;  // none that a number has
            continue;
          }
          unit_ = find_time_unit(f.text);
          if (!unit_) return IntervalFailure::kFormat;
          continue;
        case Kind::kSigned:
          if (f.text.find(':') != std::string_view::npos &&
              take_clock(f.text.substr(1)) == IntervalFailure::kNone) {
            if (f.text[0] == '-' && !all_negative_) sum_.micros = -sum_.micros;
            break;
          }
          [[fallthrough]];
        case Kind::kDate:
        case Kind::kNumber:
          if (IntervalFailure e = take_number(f.text); e != IntervalFailure::kNone) return e;
          break;
      }
      if ((found_ & known_) != 0) return IntervalFailure::kFormat;
      known_ |= found_;
    }
    if (known_ == 0) return IntervalFailure::kFormat;
    if (ago && !sum_.negate()) return IntervalFailure::kRange;
    *out = sum_;
    return IntervalFailure::kNone;
  }

 private:
  using Kind = TextField::Kind;

  // h:mm[:ss[.f]]; mm:ss.f, and mm:ss where the modifier is MINUTE TO SECOND.
  IntervalFailure take_clock(std::string_view text) {
    found_ = kSeconds | bit(TimeUnit::kMinute) | bit(TimeUnit::kHour);
    int64_t hour = 0, minute = 0, second = 0;
    double fraction = 0;
    if (!take_int(&text, &hour)) return IntervalFailure::kRange;
    if (!text.starts_with(':')) return IntervalFailure::kFormat;
    text.remove_prefix(1);
    if (!take_int(&text, &minute) || !fits_int32(minute)) return IntervalFailure::kRange;
    if (text.empty() ? range_ == (kIntervalMinute | kIntervalSecond) : text[0] == '.') {
      if (!fits_int32(hour)) return IntervalFailure::kRange;
      second = minute, minute = hour, hour = 0;
    } else if (text.starts_with(':')) {
      text.remove_prefix(1);
      if (!take_int(&text, &second) || !fits_int32(second)) return IntervalFailure::kRange;
    }
    if (text.starts_with('.')) {
      if (IntervalFailure f = read_unit_fraction(text, &fraction); f != IntervalFailure::kNone)
        return f;
    } else if (!text.empty()) {
      return IntervalFailure::kFormat;
    }
    if (hour < 0 || minute < 0 || minute > 59 || second < 0 || second > 60)
      return IntervalFailure::kRange;
    // The clock replaces what fractions of days after it have given, as in PostgreSQL.
    sum_.micros = static_cast<int64_t>(std::rint(fraction * 1e6)) + minute * kMicrosPerMinute +
                  second * kMicrosPerSecond;
    if (!sum_.add_time(hour, 0, kMicrosPerHour)) return IntervalFailure::kRange;
    if (all_negative_) sum_.micros = -sum_.micros;
    unit_ = TimeUnit::kDay;  // of a number before it
    return IntervalFailure::kNone;
  }

  IntervalFailure take_number(std::string_view text) {
    const bool negative = text[0] == '-';
    if (!unit_) unit_ = default_unit(range_);
    int64_t whole = 0;
    double fraction = 0;
    if (!take_int(&text, &whole)) return IntervalFailure::kRange;
    if (text.starts_with('-')) {
      // SQL's years and months, "1-2".
      text.remove_prefix(1);
      int64_t months = 0;
      if (!take_int(&text, &months) || months < 0 || months > 11) return IntervalFailure::kRange;
      if (!text.empty()) return IntervalFailure::kFormat;
      unit_ = TimeUnit::kMonth;
      if (__builtin_mul_overflow(whole, 12, &whole) ||
          __builtin_add_overflow(whole, negative ? -months : months, &whole)) {
        return IntervalFailure::kRange;
      }
    } else if (text.starts_with('.')) {
      if (IntervalFailure f = read_unit_fraction(text, &fraction); f != IntervalFailure::kNone)
        return f;
      if (negative) fraction = -fraction;
    } else if (!text.empty()) {
      return IntervalFailure::kFormat;
    }
    if (all_negative_) whole = -std::llabs(whole), fraction = -std::fabs(fraction);
    found_ = *unit_ == TimeUnit::kSecond && fraction != 0 ? kSeconds : bit(*unit_);
    const IntervalFailure f = sum_.add(*unit_, whole, fraction);
    if (*unit_ == TimeUnit::kHour) unit_ = TimeUnit::kDay;
    return f;
  }

  const TextFields& fields_;
  const int range_;
  bool all_negative_ = false;
  std::optional<TimeUnit> unit_;  // of the number before the present field
  uint32_t known_ = 0, found_ = 0;
  Sum sum_;
};

// ISO 8601: "P1Y2M3DT4H5M6S", "P0001-02-03T04:05:06", "P00010203T040506".
class IsoDecoder {
 public:
  explicit IsoDecoder(std::string_view text) : text_(text), at_(text_.c_str()) {}

  IntervalFailure decode(Sum* out) {
    if (text_.size() < 2 || *at_++ != 'P') return IntervalFailure::kFormat;
    const IntervalFailure f = *at_ == 'T' ? IntervalFailure::kNone : take_date();
    if (f != IntervalFailure::kNone) return f;
    while (*at_ == 'T') {
      ++at_;
      if (IntervalFailure e = take_time(); e != IntervalFailure::kNone) return e;
    }
    *out = sum_;
    return IntervalFailure::kNone;
  }

 private:
  struct Number {
    int64_t whole = 0;
    double fraction = 0;
    size_t digits = 0;  // before the point
  };

  IntervalFailure take(Number* n) {
    if (!is_digit(*at_) && *at_ != '-' && *at_ != '.') return IntervalFailure::kFormat;
    n->digits = std::strspn(at_ + (*at_ == '-' ? 1 : 0), "0123456789");
    char* end = nullptr;
    const double v = std::strtod(at_, &end);
    if (end == at_) return IntervalFailure::kFormat;
    // What a double counts exactly.
    if (!(std::fabs(v) <= 1e15)) return IntervalFailure::kRange;
    n->whole = static_cast<int64_t>(v);
    n->fraction = v - static_cast<double>(n->whole);
    at_ = end;
    return IntervalFailure::kNone;
  }

  // Numbers with one separator between them, to the text's or the part's end.
  IntervalFailure take_separated(char separator, Number n, std::span<const TimeUnit> units) {
    for (size_t i = 0;; ++i) {
      if (IntervalFailure f = sum_.add(units[i], n.whole, n.fraction); f != IntervalFailure::kNone)
        return f;
      if (*at_ == '\0' || (*at_ == 'T' && separator == '-')) return IntervalFailure::kNone;
      if (*at_ != separator || i + 1 == units.size()) return IntervalFailure::kFormat;
      ++at_;
      if (IntervalFailure f = take(&n); f != IntervalFailure::kNone) return f;
    }
  }

  IntervalFailure take_date() {
    for (bool first = true; *at_ != '\0' && *at_ != 'T'; first = false) {
      Number n;
      if (IntervalFailure f = take(&n); f != IntervalFailure::kNone) return f;
      std::optional<TimeUnit> unit;
      switch (*at_) {
        case 'Y':
          unit = TimeUnit::kYear;
          break;
        case 'M':
          unit = TimeUnit::kMonth;
          break;
        case 'W':
          unit = TimeUnit::kWeek;
          break;
        case 'D':
          unit = TimeUnit::kDay;
          break;
        case 'T':
        case '-':
        case '\0':
          if (!first) return IntervalFailure::kFormat;
          if (n.digits == 8 && *at_ != '-') {
            const IntervalFailure parts[] = {sum_.add(TimeUnit::kYear, n.whole / 10000, 0),
                                             sum_.add(TimeUnit::kMonth, n.whole / 100 % 100, 0),
                                             sum_.add(TimeUnit::kDay, n.whole % 100, n.fraction)};
            for (IntervalFailure f : parts)
              if (f != IntervalFailure::kNone) return f;
            return IntervalFailure::kNone;
          }
          return take_separated('-', n,
                                std::array{TimeUnit::kYear, TimeUnit::kMonth, TimeUnit::kDay});
        default:
          return IntervalFailure::kFormat;
      }
      ++at_;
      if (IntervalFailure f = sum_.add(*unit, n.whole, n.fraction); f != IntervalFailure::kNone)
        return f;
    }
    return IntervalFailure::kNone;
  }

  IntervalFailure take_time() {
    for (bool first = true; *at_ != '\0' && *at_ != 'T'; first = false) {
      Number n;
      if (IntervalFailure f = take(&n); f != IntervalFailure::kNone) return f;
      std::optional<TimeUnit> unit;
      switch (*at_) {
        case 'H':
          unit = TimeUnit::kHour;
          break;
        case 'M':
          unit = TimeUnit::kMinute;
          break;
        case 'S':
          unit = TimeUnit::kSecond;
          break;
        case ':':
        case '\0':
          if (!first) return IntervalFailure::kFormat;
          if (n.digits == 6 && *at_ == '\0') {
            const IntervalFailure parts[] = {sum_.add(TimeUnit::kHour, n.whole / 10000, 0),
                                             sum_.add(TimeUnit::kMinute, n.whole / 100 % 100, 0),
                                             sum_.add(TimeUnit::kSecond, n.whole % 100, 0),
                                             sum_.add(TimeUnit::kMicrosecond, 0, n.fraction)};
            for (IntervalFailure f : parts)
              if (f != IntervalFailure::kNone) return f;
            return IntervalFailure::kNone;
          }
          return take_separated(':', n,
                                std::array{TimeUnit::kHour, TimeUnit::kMinute, TimeUnit::kSecond});
        default:
          return IntervalFailure::kFormat;
      }
      ++at_;
      if (IntervalFailure f = sum_.add(*unit, n.whole, n.fraction); f != IntervalFailure::kNone)
        return f;
    }
    return IntervalFailure::kNone;
  }

  const std::string text_;
  const char* at_;
  Sum sum_;
};

// --- output ---

struct Clock {
  int64_t hours, minutes, seconds, micros;
};
Clock clock_of(int64_t micros) {
  return {micros / kMicrosPerHour, micros / kMicrosPerMinute % 60, micros / kMicrosPerSecond % 60,
          micros % kMicrosPerSecond};
}

std::string seconds_text(int64_t seconds, int64_t micros, bool pad) {
  std::string out =
      pad ? fmt::format("{:02}", std::llabs(seconds)) : fmt::format("{}", std::llabs(seconds));
  if (micros != 0) {
    out += fmt::format(".{:06}", std::llabs(micros));
    out.resize(out.find_last_not_of('0') + 1);
  }
  return out;
}

std::string format_postgres(const Interval& v) {
  std::string out;
  bool before = false;
  auto put = [&](int64_t n, std::string_view unit) {
    if (n == 0) return;
    out += fmt::format("{}{}{} {}{}", out.empty() ? "" : " ", before && n > 0 ? "+" : "", n, unit,
                       n == 1 ? "" : "s");
    before = n < 0;
  };
  put(v.months / 12, "year");
  put(v.months % 12, "mon");
  put(v.days, "day");
  if (out.empty() || v.micros != 0) {
    Clock c = clock_of(v.micros);
    out += fmt::format("{}{}{:02}:{:02}:", out.empty() ? "" : " ",
                       v.micros < 0 ? "-"
                       : before     ? "+"
                                    : "",
                       std::llabs(c.hours), std::llabs(c.minutes));
    out += seconds_text(c.seconds, c.micros, true);
  }
  return out;
}

std::string format_verbose(const Interval& v) {
  std::string out = "@";
  bool before = false, zero = true;
  auto put = [&](int64_t n, std::string_view unit) {
    if (n == 0) return;
    // The first field says whether all is "ago"; later ones show their sign relative to it.
    if (zero) before = n < 0;
    if (before) n = -n;
    out += fmt::format(" {} {}{}", n, unit, n == 1 ? "" : "s");
    zero = false;
  };
  put(v.months / 12, "year");
  put(v.months % 12, "mon");
  put(v.days, "day");
  Clock c = clock_of(v.micros);
  put(c.hours, "hour");
  put(c.minutes, "min");
  if (c.seconds != 0 || c.micros != 0) {
    bool negative = c.seconds < 0 || c.micros < 0;
    if (zero) before = negative;
    std::string text = seconds_text(c.seconds, c.micros, false);
    out += fmt::format(" {}{} sec{}", negative != before ? "-" : "", text,
                       std::llabs(c.seconds) == 1 && c.micros == 0 ? "" : "s");
    zero = false;
  }
  if (zero) out += " 0";
  return before ? out + " ago" : out;
}

std::string format_iso8601(const Interval& v) {
  if (v == Interval{}) return "PT0S";
  std::string out = "P";
  auto put = [&](int64_t n, char unit) {
    if (n != 0) out += fmt::format("{}{}", n, unit);
  };
  put(v.months / 12, 'Y');
  put(v.months % 12, 'M');
  put(v.days, 'D');
  if (v.micros == 0) return out;
  Clock c = clock_of(v.micros);
  out.push_back('T');
  put(c.hours, 'H');
  put(c.minutes, 'M');
  if (c.seconds != 0 || c.micros != 0) {
    out += fmt::format("{}{}S", c.seconds < 0 || c.micros < 0 ? "-" : "",
                       seconds_text(c.seconds, c.micros, false));
  }
  return out;
}

std::string format_sql(const Interval& v) {
  bool negative = v.months < 0 || v.days < 0 || v.micros < 0,
       positive = v.months > 0 || v.days > 0 || v.micros > 0;
  bool has_month = v.months != 0, has_day = v.days != 0, has_time = v.micros != 0;
  if (!negative && !positive) return "0";
  Clock c = clock_of(v.micros);
  auto clock = [&](bool pad) {
    return fmt::format("{}:{:02}:",
                       pad ? fmt::format("{:02}", std::llabs(c.hours))
                           : fmt::format("{}", std::llabs(c.hours)),
                       std::llabs(c.minutes)) +
           seconds_text(c.seconds, c.micros, true);
  };
  int64_t years = std::llabs(v.months / 12), months = std::llabs(v.months % 12);
  if ((negative && positive) || (has_month && (has_day || has_time))) {
    return fmt::format("{}{}-{} {}{} {}", v.months < 0 ? '-' : '+', years, months,
                       v.days < 0 ? '-' : '+', std::llabs(int64_t{v.days}),
                       v.micros < 0 ? '-' : '+') +
           clock(false);
  }
  std::string sign = negative ? "-" : "";
  if (has_month) return sign + fmt::format("{}-{}", years, months);
  if (has_day) return sign + fmt::format("{} ", std::llabs(int64_t{v.days})) + clock(false);
  return sign + clock(false);
}

int64_t cut(int64_t v, int64_t unit) { return v / unit * unit; }

}  // namespace

Result<Interval> parse_interval(std::string_view text, int32_t typmod, IntervalStyle style) {
  const int range = typmod < 0 ? kAllIntervalFields : typmod >> 16 & kAllIntervalFields;
  TextFields fields;
  Sum sum;
  IntervalFailure f = IntervalFailure::kFormat;
  if (fields.split(text, TextFields::kBytesMax))
    f = IntervalDecoder(fields, range, style).decode(&sum);
  if (f == IntervalFailure::kFormat) f = IsoDecoder(text).decode(&sum);
  if (f == IntervalFailure::kFormat) {
    return invalid_argument(fmt::format("invalid input syntax for type interval: \"{}\"", text),
                            sqlstate::kInvalidDatetimeFormat);
  }
  if (f == IntervalFailure::kRange) {
    return invalid_argument(fmt::format("interval field value out of range: \"{}\"", text),
                            sqlstate::kIntervalFieldOverflow);
  }
  const int64_t months = int64_t{sum.years} * 12 + sum.months;
  if (!fits_int32(months))
    return invalid_argument("interval out of range", sqlstate::kDatetimeFieldOverflow);
  return fit_interval({sum.micros, sum.days, static_cast<int32_t>(months)}, typmod);
}

std::string format_interval(const Interval& v, IntervalStyle style) {
  switch (style) {
    case IntervalStyle::kPostgres:
      return format_postgres(v);
    case IntervalStyle::kPostgresVerbose:
      return format_verbose(v);
    case IntervalStyle::kSqlStandard:
      return format_sql(v);
    case IntervalStyle::kIso8601:
      return format_iso8601(v);
  }
  return {};
}

Result<Interval> fit_interval(Interval v, int32_t typmod) {
  if (typmod < 0) return v;
  int range = typmod >> 16 & kAllIntervalFields, precision = typmod & kFullPrecision;
  if (range != kAllIntervalFields) {
    constexpr int kTime = kIntervalHour | kIntervalMinute | kIntervalSecond;
    if ((range & (kIntervalDay | kTime)) == 0) {
      v.days = 0;
      v.micros = 0;
      if ((range & kIntervalMonth) == 0) v.months = static_cast<int32_t>(cut(v.months, 12));
    } else if ((range & kTime) == 0) {
      v.micros = 0;
    } else if ((range & (kIntervalMinute | kIntervalSecond)) == 0) {
      v.micros = cut(v.micros, kMicrosPerHour);
    } else if ((range & kIntervalSecond) == 0) {
      v.micros = cut(v.micros, kMicrosPerMinute);
    }
  }
  if (precision < 6) {
    int64_t unit = 1;
    for (int i = precision; i < 6; ++i) unit *= 10;
    int64_t half = v.micros >= 0 ? unit / 2 : -(unit / 2);
    if (__builtin_add_overflow(v.micros, half, &v.micros)) return interval_out_of_range();
    v.micros = cut(v.micros, unit);
  }
  return v;
}

Result<Interval> interval_add(const Interval& a, const Interval& b) {
  Interval v;
  if (__builtin_add_overflow(a.months, b.months, &v.months) ||
      __builtin_add_overflow(a.days, b.days, &v.days) ||
      __builtin_add_overflow(a.micros, b.micros, &v.micros)) {
    return interval_out_of_range();
  }
  return v;
}

Result<Interval> interval_negate(const Interval& a) {
  if (a.months == INT32_MIN || a.days == INT32_MIN || a.micros == INT64_MIN)
    return interval_out_of_range();
  return Interval{-a.micros, -a.days, -a.months};
}

namespace {

// Applies `scale` to each field; what a month or a day leaves over goes down, rounded to
// microseconds to hide the noise of floats.
template <class Scale>
Result<Interval> scale_interval(const Interval& a, Scale scale) {
  double months = scale(a.months), days = scale(a.days);
  const auto fits = [](double v, double limit) { return v >= -limit && v < limit; };
  if (!fits(months, 0x1p31) || !fits(days, 0x1p31)) return interval_out_of_range();
  Interval v;
  v.months = static_cast<int32_t>(months);
  v.days = static_cast<int32_t>(days);
  auto tidy = [](double x) { return std::rint(x * 1e6) / 1e6; };
  double month_rest = tidy((months - v.months) * 30);
  double seconds = tidy((days - v.days + month_rest - std::trunc(month_rest)) * 86400);
  const auto whole_days = static_cast<int32_t>(seconds / 86400);
  seconds -= whole_days * 86400.0;
  if (__builtin_add_overflow(v.days, whole_days, &v.days) ||
      __builtin_add_overflow(v.days, static_cast<int32_t>(month_rest), &v.days)) {
    return interval_out_of_range();
  }
  double micros = std::rint(scale(static_cast<double>(a.micros)) + seconds * 1e6);
  if (!fits(micros, 0x1p63)) return interval_out_of_range();
  v.micros = static_cast<int64_t>(micros);
  return v;
}

}  // namespace

Result<Interval> interval_multiply(const Interval& a, double factor) {
  return scale_interval(a, [&](double v) { return v * factor; });
}

Result<Interval> interval_divide(const Interval& a, double divisor) {
  if (divisor == 0) return invalid_argument("division by zero", sqlstate::kDivisionByZero);
  return scale_interval(a, [&](double v) { return v / divisor; });
}

// In all three a field that overflows wraps around, which changes the interval's length.
Interval justify_hours(Interval v) {
  const __int128 micros = Interval{v.micros, v.days, 0}.length();
  return {static_cast<int64_t>(micros % kMicrosPerDay),
          static_cast<int32_t>(micros / kMicrosPerDay), v.months};
}

Interval justify_days(Interval v) {
  const int64_t days = int64_t{v.months} * 30 + v.days;
  return {v.micros, static_cast<int32_t>(days % 30), static_cast<int32_t>(days / 30)};
}

Interval justify_interval(Interval v) {
  const __int128 days = v.length() / kMicrosPerDay;
  return {static_cast<int64_t>(v.length() % kMicrosPerDay), static_cast<int32_t>(days % 30),
          static_cast<int32_t>(days / 30)};
}

}  // namespace quorate::sql
