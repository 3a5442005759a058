// The input of dates and times. What a field means depends on those before it, so the decoder keeps
// which parts of a moment are known; the order of its tests is PostgreSQL's, and decides.
#include <charconv>
#include <cmath>
#include <cstdlib>

#include "fmt/format.h"
#include "values/types/scan.h"
#include "values/types/time/date_time.h"
#include "values/types/time/date_time_fields.h"
#include "values/types/time/zone_text.h"

namespace quorate::sql {
namespace {

// What went wrong, as the callers' messages differ by type.
enum class Failure : uint8_t { kNone, kFormat, kField, kMonthOrDay, kZone, kUnknownZone };

// The parts of a moment that are known.
using Parts = uint32_t;
constexpr Parts kYear = 1 << 0, kMonth = 1 << 1, kDay = 1 << 2, kHour = 1 << 3, kMinute = 1 << 4,
                kSecond = 1 << 5, kFraction = 1 << 6, kZonePart = 1 << 7, kSummer = 1 << 8,
                kReservedPart = 1 << 9, kHalf = 1 << 10, kEraPart = 1 << 11, kWeekdayPart = 1 << 12,
                kDayOfYear = 1 << 13, kShifted = 1 << 14, kMovingZone = 1 << 15;
constexpr Parts kDate = kYear | kMonth | kDay, kClock = kHour | kMinute | kSecond | kFraction;

constexpr int32_t kZoneHoursMax = 15;
constexpr int64_t kIntMax = INT32_MAX;

struct Fields {
  int64_t year = 0;
  int64_t month = 0, day = 0, hour = 0, minute = 0, second = 0, micros = 0;
  int32_t seconds_east = 0;
  std::optional<Reserved> special;  // the epoch or an infinity, nothing else

  bool clock_fits() const {
    return hour >= 0 && hour <= 24 && minute >= 0 && minute <= 59 && second >= 0 && second <= 60 &&
           micros >= 0 && micros <= kMicrosPerSecond && clock() <= kMicrosPerDay;
  }
  int64_t clock() const {
    return hour * kMicrosPerHour + minute * kMicrosPerMinute + second * kMicrosPerSecond + micros;
  }
};

// A number at the beginning of a text, which loses it; 0 where there is none.
struct Whole {
  int64_t value = 0;
  bool found = false, fits = true;  // into an int
};
Whole take_whole(std::string_view* s) {
  Whole w;
  const bool negative = s->size() > 1 && (*s)[0] == '-' && is_digit((*s)[1]);
  size_t i = negative ? 1 : 0;
  for (; i < s->size() && is_digit((*s)[i]); ++i) {
    w.found = true;
    if (w.value <= kIntMax) w.value = w.value * 10 + ((*s)[i] - '0');
  }
  w.fits = w.value <= kIntMax;
  if (negative) w.value = -w.value;
  s->remove_prefix(i);
  return w;
}

// ".25", to the text's end.
Failure read_fraction(std::string_view s, double* out) {
  *out = 0;
  if (s == ".") return Failure::kNone;
  const auto [end, error] = std::from_chars(s.data(), s.data() + s.size(), *out);
  return error == std::errc() && end == s.data() + s.size() ? Failure::kNone : Failure::kFormat;
}
Failure read_fraction_micros(std::string_view s, int64_t* out) {
  double fraction = 0;
  const Failure f = read_fraction(s, &fraction);
  *out = static_cast<int64_t>(std::rint(fraction * 1e6));
  return f;
}

// [+-]hh[:mm[:ss]] or hhmm.
Failure read_offset(std::string_view s, int32_t* seconds_east) {
  if (s.empty() || (s[0] != '+' && s[0] != '-')) return Failure::kFormat;
  const bool negative = s[0] == '-';
  const size_t size = s.size();
  s.remove_prefix(1);
  Whole hour = take_whole(&s), minute, second;
  if (!hour.fits) return Failure::kZone;
  if (s.starts_with(':')) {
    s.remove_prefix(1);
    minute = take_whole(&s);
    if (s.starts_with(':')) {
      s.remove_prefix(1);
      second = take_whole(&s);
    }
  } else if (s.empty() && size > 3) {
    minute.value = hour.value % 100;
    hour.value /= 100;
  }
  const auto within = [](const Whole& w, int64_t max) { return w.value >= 0 && w.value <= max; };
  if (!within(hour, kZoneHoursMax) || !within(minute, 59) || !within(second, 59))
    return Failure::kZone;
  const auto total = static_cast<int32_t>((hour.value * 60 + minute.value) * 60 + second.value);
  *seconds_east = negative ? -total : total;
  return s.empty() ? Failure::kNone : Failure::kFormat;
}

int64_t local_now(const IoContext& io) {
  return io.transaction_micros +
         zone_offset_at_utc(io.time_zone, io.transaction_micros).seconds_east * kMicrosPerSecond;
}

class Decoder {
 public:
  // `of_day`: of a time, which a date may accompany to tell a zone's offset.
  Decoder(const TextFields& fields, const IoContext& io, bool of_day)
      : fields_(fields), io_(io), of_day_(of_day) {}

  Failure decode(Fields* out) {
    for (size_t i = 0; i < fields_.size(); ++i) {
      found_ = 0;
      if (Failure f = take(i); f != Failure::kNone) return f;
      if ((found_ & known_) != 0) return Failure::kFormat;
      known_ |= found_;
    }
    if (Failure f = check_date(); f != Failure::kNone) return f;
    if (half_day_) {
      if (out_.hour > 12) return Failure::kField;
      out_.hour = out_.hour % 12 + (*half_day_ == 1 ? 12 : 0);
    }
    if (Failure f = of_day_ ? finish_time() : finish_moment(); f != Failure::kNone) return f;
    *out = out_;
    return Failure::kNone;
  }
  std::string_view unknown_zone() const { return unknown_zone_; }

 private:
  using Kind = TextField::Kind;

  bool knows(Parts parts) const { return (known_ & parts) == parts; }

  Failure take(size_t i) {
    const std::string_view text = fields_[i].text;
    switch (fields_[i].kind) {
      case Kind::kDate:
        return of_day_ ? take_date_of_time(i) : take_date_like(text);
      case Kind::kTime:
        return take_time(text);
      case Kind::kSigned:
        found_ = kZonePart;
        return read_offset(text, &out_.seconds_east);
      case Kind::kNumber:
        if (unit_) return take_unit(text);
        return of_day_ ? take_number_of_time(i) : take_number(text);
      case Kind::kWord:
      case Kind::kSpecial:
        return take_word(i);
    }
    return Failure::kFormat;
  }

  // --- fields with separators ---

  Failure take_date_like(std::string_view text) {
    if (unit_ == TimeUnit::kJulian) {
      // A Julian day with its zone, "J2451187-08".
      const Whole day = take_whole(&text);
      if (!day.fits) return Failure::kField;
      set_julian(day.value);
      found_ = kDate | kClock | kZonePart;
      unit_.reset();
      return read_offset(text, &out_.seconds_east);
    }
    if (!unit_ && !iso_time_ && !knows(kMonth | kDay)) return take_date(text);
    // After a date: a zone's name, or a time that runs into its zone, "040506-08".
    if (!is_digit(text[0]) && !unit_ && !iso_time_) return take_zone_name(text);
    if (unit_) return Failure::kFormat;
    iso_time_ = false;
    return take_time_with_zone(text, known_);
  }

  Failure take_date_of_time(size_t i) {
    const std::string_view text = fields_[i].text;
    const size_t n = fields_.size();
    if (i == 0 && n >= 2 && (fields_[n - 1].kind == Kind::kDate || fields_[1].kind == Kind::kTime))
      return take_date(text);
    return is_digit(text[0]) ? take_time_with_zone(text, known_ | kDate) : take_zone_name(text);
  }

  Failure take_time_with_zone(std::string_view text, Parts known) {
    if (knows(kClock)) return Failure::kFormat;
    const size_t minus = text.find('-');
    if (minus == std::string_view::npos) return Failure::kFormat;
    if (Failure f = read_offset(text.substr(minus), &out_.seconds_east); f != Failure::kNone)
      return f;
    const Failure f = take_run(text.substr(0, minus), known);
    found_ |= kZonePart;
    return f;
  }

  Failure take_zone_name(std::string_view text) {
    zone_ = find_time_zone(text);
    found_ = kZonePart;
    if (zone_ != nullptr) return Failure::kNone;
    unknown_zone_ = text;
    return Failure::kUnknownZone;
  }

  // "2020-01-02", "jan-2-2020"
  Failure take_date(std::string_view text) {
    std::array<std::string_view, TextFields::kFieldsMax> parts;
    size_t n = 0;
    while (!text.empty() && n < parts.size()) {
      while (!text.empty() && !is_digit(text[0]) && !is_alpha(text[0])) text.remove_prefix(1);
      if (text.empty()) return Failure::kFormat;
      const bool digits = is_digit(text[0]);
      size_t end = 0;
      while (end < text.size() && (digits ? is_digit(text[end]) : is_alpha(text[end]))) ++end;
      parts[n++] = text.substr(0, end);
      text.remove_prefix(std::min(end + 1, text.size()));
    }
    Parts known = known_;
    bool named_month = false;
    for (size_t i = 0; i < n; ++i) {
      if (!is_alpha(parts[i][0])) continue;
      const DateToken* token = find_date_token(parts[i]);
      if (token == nullptr || token->word != DateWord::kMonth || (known & kMonth) != 0)
        return Failure::kFormat;
      out_.month = token->value;
      named_month = true;
      known |= kMonth;
      parts[i] = {};
    }
    for (size_t i = 0; i < n; ++i) {
      if (parts[i].empty()) continue;
      found_ = 0;
      if (Failure f = take_part(parts[i], named_month, known); f != Failure::kNone) return f;
      if ((known & found_) != 0) return Failure::kFormat;
      known |= found_;
    }
    // Nothing but a zone may stand before such a date.
    if ((known & ~(kDayOfYear | kZonePart)) != kDate) return Failure::kFormat;
    found_ = known & ~known_;
    return Failure::kNone;
  }

  // hh:mm[:ss[.f]]; mm:ss.f
  Failure take_time(std::string_view text) {
    if (!of_day_) {
      if (unit_) return Failure::kFormat;
      iso_time_ = false;
    }
    found_ = kClock;
    const Whole first = take_whole(&text);
    text.remove_prefix(1);
    const Whole second = take_whole(&text);
    if (!first.fits || !second.fits) return Failure::kField;
    out_.hour = first.value, out_.minute = second.value, out_.second = 0, out_.micros = 0;
    if (text.starts_with('.')) {
      out_.hour = 0, out_.minute = first.value, out_.second = second.value;
    } else if (text.starts_with(':')) {
      text.remove_prefix(1);
      const Whole third = take_whole(&text);
      if (!third.fits) return Failure::kField;
      out_.second = third.value;
    }
    if (text.starts_with('.')) {
      if (Failure f = read_fraction_micros(text, &out_.micros); f != Failure::kNone) return f;
    } else if (!text.empty()) {
      return Failure::kFormat;
    }
    if (out_.minute > 59 || out_.second > 60) return Failure::kField;
    return of_day_ || out_.clock_fits() ? Failure::kNone : Failure::kField;
  }

  // --- numbers ---

  // A number after its unit: "y2001m02d04", "J2451187", "T040506".
  Failure take_unit(std::string_view text) {
    out_.special.reset();
    const Whole v = take_whole(&text);
    if (!v.fits) return Failure::kField;
    const TimeUnit unit = *unit_;
    unit_.reset();
    const bool fraction = text.starts_with('.');
    if (fraction ? unit != TimeUnit::kJulian && unit != TimeUnit::kSecond : !text.empty())
      return Failure::kFormat;
    switch (unit) {
      case TimeUnit::kYear:
        out_.year = v.value;
        found_ = kYear;
        return Failure::kNone;
      case TimeUnit::kMonth:
        // "m" is a minute where the month and the hour are known.
        found_ = knows(kMonth | kHour) ? kMinute : kMonth;
        (found_ == kMinute ? out_.minute : out_.month) = v.value;
        return Failure::kNone;
      case TimeUnit::kDay:
        out_.day = v.value;
        found_ = kDay;
        return Failure::kNone;
      case TimeUnit::kHour:
        out_.hour = v.value;
        found_ = kHour;
        return Failure::kNone;
      case TimeUnit::kMinute:
        out_.minute = v.value;
        found_ = kMinute;
        return Failure::kNone;
      case TimeUnit::kSecond:
        out_.second = v.value;
        found_ = fraction ? kSecond | kFraction : kSecond;
        return fraction ? read_fraction_micros(text, &out_.micros) : Failure::kNone;
      case TimeUnit::kJulian: {
        set_julian(v.value);
        found_ = kDate;
        if (!fraction) return Failure::kNone;
        double part = 0;
        if (Failure f = read_fraction(text, &part); f != Failure::kNone) return f;
        found_ |= kClock;
        const CivilTime t =
            civil_from_micros(static_cast<int64_t>(part * static_cast<double>(kMicrosPerDay)));
        out_.hour = t.hour, out_.minute = t.minute, out_.second = t.second, out_.micros = t.micros;
        return Failure::kNone;
      }
      default:
        return Failure::kFormat;
    }
  }

  void set_julian(int64_t day) {
    int month = 0, of_month = 0;
    civil_from_days(day - kJulianOfEpoch, &out_.year, &month, &of_month);
    out_.month = month, out_.day = of_month;
    is_julian_ = true;
  }

  Failure take_iso_time(std::string_view text) {
    iso_time_ = false;
    out_.special.reset();
    std::string_view digits = text;
    if (!take_whole(&digits).fits) return Failure::kField;
    if (Failure f = take_run(text, known_ | kDate); f != Failure::kNone) return f;
    return found_ == kClock ? Failure::kNone : Failure::kFormat;
  }

  Failure take_number(std::string_view text) {
    if (iso_time_) return take_iso_time(text);
    const size_t dot = text.find('.');
    if (dot != std::string_view::npos && (known_ & kDate) == 0) return take_date(text);
    if (dot != std::string_view::npos && dot > 2) return take_run(text, known_);
    if (text.size() >= 6 && ((known_ & kDate) == 0 || (known_ & kClock) == 0))
      return take_run(text, known_);
    return take_part(text, named_month_, known_);
  }

  Failure take_number_of_time(size_t i) {
    const std::string_view text = fields_[i].text;
    if (iso_time_) return take_iso_time(text);
    const size_t dot = text.find('.'), n = fields_.size();
    if (dot != std::string_view::npos) {
      if (i == 0 && n >= 2 && fields_[n - 1].kind == Kind::kDate) return take_date(text);
      return dot > 2 ? take_run(text, known_ | kDate) : Failure::kFormat;
    }
    return text.size() > 4 ? take_run(text, known_ | kDate)
                           : take_part(text, false, known_ | kDate);
  }

  // One number of a date, by what is known before it.
  Failure take_part(std::string_view text, bool named_month, Parts known) {
    std::string_view rest = text;
    const Whole v = take_whole(&rest);
    if (!v.fits) return Failure::kField;
    if (!v.found) return Failure::kFormat;
    if (rest.starts_with('.')) {
      if (text.size() - rest.size() > 2) return take_run(text, known | kDate);
      if (Failure f = read_fraction_micros(rest, &out_.micros); f != Failure::kNone) return f;
    } else if (!rest.empty()) {
      return Failure::kFormat;
    }
    const Parts date = known & kDate;
    const bool long_one = text.size() >= 3, year_first = io_.date_order == DateOrder::kYmd;
    if (text.size() == 3 && date == kYear && v.value >= 1 && v.value <= 366) {
      found_ = kDayOfYear | kMonth | kDay;
      day_of_year_ = v.value;
      return Failure::kNone;
    }
    switch (date) {
      case 0:
        found_ = long_one || year_first ? kYear : io_.date_order == DateOrder::kDmy ? kDay : kMonth;
        break;
      case kYear:
      case kDay:
        found_ = kMonth;
        break;
      case kMonth:
        found_ = named_month && (long_one || year_first) ? kYear : kDay;
        break;
      case kMonth | kDay:
        found_ = kYear;
        break;
      case kYear | kMonth:
        found_ = kDay;
        // "2-jan-2020" in YMD: the first number was not the year.
        if (named_month && long_one && short_year_) {
          out_.day = out_.year;
          out_.year = v.value;
          short_year_ = false;
          return Failure::kNone;
        }
        break;
      case kDate:
        return take_run(text, known);
      default:
        return Failure::kFormat;
    }
    (found_ == kYear ? out_.year : found_ == kMonth ? out_.month : out_.day) = v.value;
    if (found_ == kYear) short_year_ = text.size() <= 2;
    return Failure::kNone;
  }

  // Digits run together: "20200102", "040506.789", "0405".
  Failure take_run(std::string_view text, Parts known) {
    const auto part = [&](size_t from, size_t size) {
      std::string_view s = text.substr(from, size);
      return take_whole(&s).value;
    };
    if (const size_t dot = text.find('.'); dot != std::string_view::npos) {
      double fraction = 0;
      if (dot + 1 < text.size())
        std::from_chars(text.data() + dot, text.data() + text.size(), fraction);
      out_.micros = static_cast<int64_t>(std::rint(fraction * 1e6));
      text = text.substr(0, dot);
    } else if ((known & kDate) != kDate && text.size() >= 6) {
      const size_t year = text.size() - 4;
      out_.year = part(0, year), out_.month = part(year, 2), out_.day = part(year + 2, 2);
      found_ = kDate;
      if (year == 2) short_year_ = true;
      return Failure::kNone;
    }
    if ((known & kClock) == kClock || (text.size() != 6 && text.size() != 4))
      return Failure::kFormat;
    out_.hour = part(0, 2), out_.minute = part(2, 2);
    out_.second = text.size() == 6 ? part(4, 2) : 0;
    found_ = kClock;
    return Failure::kNone;
  }

  // --- words ---

  Failure take_word(size_t i) {
    const std::string_view text = fields_[i].text;
    if (std::optional<ZoneText> zone = ZoneText::find_abbreviation(text)) {
      found_ = kZonePart | (!zone->fixed() ? kMovingZone : zone->is_dst() ? kSummer : 0);
      if (zone->fixed())
        out_.seconds_east = *zone->fixed();
      else
        abbreviation_ = std::move(zone);
      return Failure::kNone;
    }
    const DateToken* token = find_date_token(text);
    if (token == nullptr) {
      zone_ = find_time_zone(text);
      found_ = kZonePart;
      return zone_ != nullptr ? Failure::kNone : Failure::kFormat;
    }
    switch (token->word) {
      case DateWord::kIgnored:
        return Failure::kNone;
      case DateWord::kReserved:
        found_ = kReservedPart;
        return take_reserved(static_cast<Reserved>(token->value));
      case DateWord::kMonth:
        if (of_day_) return Failure::kFormat;
        found_ = kMonth;
        // "2 jan": what was taken for a month is the day.
        if ((known_ & kMonth) != 0 && !named_month_ && (known_ & kDay) == 0 && out_.month >= 1 &&
            out_.month <= 31) {
          out_.day = out_.month;
          found_ = kDay;
        }
        named_month_ = true;
        out_.month = token->value;
        return Failure::kNone;
      case DateWord::kSummerTime:
        found_ = kSummer | kShifted;
        out_.seconds_east += token->value;
        return Failure::kNone;
      case DateWord::kHalfDay:
        found_ = kHalf;
        half_day_ = token->value;
        return Failure::kNone;
      case DateWord::kEra:
        found_ = kEraPart;
        before_christ_ = token->value == 1;
        return Failure::kNone;
      case DateWord::kWeekday:
        found_ = kWeekdayPart;
        return of_day_ ? Failure::kFormat : Failure::kNone;
      case DateWord::kUnit:
        unit_ = static_cast<TimeUnit>(token->value);
        iso_time_ = false;
        return Failure::kNone;
      case DateWord::kIsoTime: {
        if (!of_day_ && !knows(kDate)) return Failure::kFormat;
        if (i + 1 >= fields_.size()) return Failure::kFormat;
        const Kind next = fields_[i + 1].kind;
        if (next != Kind::kNumber && next != Kind::kTime && next != Kind::kDate)
          return Failure::kFormat;
        iso_time_ = true;
        unit_.reset();
        return Failure::kNone;
      }
    }
    return Failure::kFormat;
  }

  Failure take_reserved(Reserved what) {
    const int64_t now = local_now(io_);
    CivilTime t = civil_from_micros(now);
    out_.special.reset();
    if (what == Reserved::kAllBalls) {
      found_ = kClock | kZonePart;
      out_.hour = out_.minute = out_.second = out_.seconds_east = 0;
      return Failure::kNone;
    }
    if (what == Reserved::kNow)
      out_.hour = t.hour, out_.minute = t.minute, out_.second = t.second, out_.micros = t.micros;
    if (of_day_) {
      found_ = kClock;
      return what == Reserved::kNow ? Failure::kNone : Failure::kFormat;
    }
    switch (what) {
      case Reserved::kNow:
        found_ = kDate | kClock | kZonePart;
        out_.seconds_east = static_cast<int32_t>((now - io_.transaction_micros) / kMicrosPerSecond);
        break;
      case Reserved::kToday:
      case Reserved::kTomorrow:
      case Reserved::kYesterday:
        found_ = kDate;
        civil_from_days(date_of_timestamp(now) + (what == Reserved::kTomorrow    ? 1
                                                  : what == Reserved::kYesterday ? -1
                                                                                 : 0),
                        &t.year, &t.month, &t.day);
        break;
      default:
        out_.special = what;
        return Failure::kNone;
    }
    out_.year = t.year, out_.month = t.month, out_.day = t.day;
    return Failure::kNone;
  }

  // --- the end ---

  Failure check_date() {
    if ((known_ & kYear) != 0 && !is_julian_) {
      if (before_christ_) {
        if (out_.year <= 0) return Failure::kField;
        out_.year = 1 - out_.year;
      } else if (short_year_) {
        if (out_.year < 100) out_.year += out_.year < 70 ? 2000 : 1900;
      } else if (out_.year <= 0) {
        return Failure::kField;
      }
    }
    if ((known_ & kDayOfYear) != 0) {
      int month = 0, day = 0;
      civil_from_days(days_from_civil(out_.year, 1, 1) + day_of_year_ - 1, &out_.year, &month,
                      &day);
      out_.month = month, out_.day = day;
    }
    if ((known_ & kMonth) != 0 && (out_.month < 1 || out_.month > 12)) return Failure::kMonthOrDay;
    if ((known_ & kDay) != 0 && (out_.day < 1 || out_.day > 31)) return Failure::kMonthOrDay;
    if (knows(kDate) && out_.day > days_in_month(out_.year, static_cast<int>(out_.month)))
      return Failure::kField;
    return Failure::kNone;
  }

  // The offset that the zone of the text, or the session's, has at the time that was read. UTC where
  // the calendar has ended: such a moment is refused later, but a time keeps its offset.
  int32_t offset() const {
    CivilTime t;
    t.year = out_.year, t.month = static_cast<int>(out_.month), t.day = static_cast<int>(out_.day);
    if (!date_in_range(days_from_civil(t.year, t.month, t.day))) return 0;
    const int64_t date = micros_from_civil(t);
    const int64_t local = date > INT64_MAX - 2 * kMicrosPerDay ? date : date + out_.clock();
    return abbreviation_      ? abbreviation_->offset_at_local(local)
           : zone_ != nullptr ? zone_->offset_at_local(local)
                              : zone_offset_at_local(io_.time_zone, local);
  }
  bool offset_is_given() const {
    return (known_ & kZonePart) != 0 && zone_ == nullptr && !abbreviation_;
  }

  Failure finish_moment() {
    if (out_.special) return Failure::kNone;
    if (!knows(kDate)) return Failure::kFormat;
    if (offset_is_given()) return Failure::kNone;
    if ((known_ & kShifted) != 0) return Failure::kFormat;
    out_.seconds_east = offset();
    return Failure::kNone;
  }

  Failure finish_time() {
    if (!out_.clock_fits()) return Failure::kField;
    if (!knows(kClock)) return Failure::kFormat;
    if (offset_is_given()) return Failure::kNone;
    if ((known_ & kShifted) != 0) return Failure::kFormat;
    if (zone_ != nullptr) {
      if (std::optional<int32_t> only = only_offset(*zone_)) {
        out_.seconds_east = *only;
        return Failure::kNone;
      }
      // One with summer time needs a date.
      if (!knows(kDate)) return Failure::kFormat;
    } else if ((known_ & kDate) == 0) {
      const CivilTime today = civil_from_micros(local_now(io_));
      out_.year = today.year, out_.month = today.month, out_.day = today.day;
    } else if (!knows(kDate)) {
      return Failure::kFormat;
    }
    out_.seconds_east = offset();
    return Failure::kNone;
  }

  const TextFields& fields_;
  const IoContext& io_;
  const bool of_day_;
  Fields out_;
  Parts known_ = 0, found_ = 0;   // before the present field, and by it
  std::optional<TimeUnit> unit_;  // of the number that follows
  bool iso_time_ = false;         // a time follows
  std::optional<int> half_day_;   // 0: am, 1: pm
  int64_t day_of_year_ = 0;
  bool named_month_ = false, short_year_ = false, before_christ_ = false, is_julian_ = false;
  std::shared_ptr<const TimeZone> zone_;  // given by its name
  std::optional<ZoneText> abbreviation_;  // one whose offset depends on the date
  std::string_view unknown_zone_;
};

Status failure_status(Failure f, std::string_view type, std::string_view text,
                      std::string_view zone) {
  switch (f) {
    case Failure::kField:
      return invalid_argument(fmt::format("date/time field value out of range: \"{}\"", text),
                              sqlstate::kDatetimeFieldOverflow);
    case Failure::kMonthOrDay:
      return invalid_argument(fmt::format("date/time field value out of range: \"{}\"", text),
                              sqlstate::kDatetimeFieldOverflow)
          .with_hint("Perhaps you need a different \"datestyle\" setting.");
    case Failure::kZone:
      return invalid_argument(fmt::format("time zone displacement out of range: \"{}\"", text),
                              sqlstate::kInvalidTimeZoneDisplacement);
    case Failure::kUnknownZone:
      return invalid_argument(fmt::format("time zone \"{}\" not recognized", zone));
    case Failure::kFormat:
    case Failure::kNone:
      break;
  }
  return invalid_argument(fmt::format("invalid input syntax for type {}: \"{}\"", type, text),
                          sqlstate::kInvalidDatetimeFormat);
}

Result<Fields> read_fields(std::string_view text, std::string_view type, const IoContext& io,
                           bool of_day, size_t bytes_max) {
  TextFields parts;
  Fields out;
  if (!parts.split(text, bytes_max)) return failure_status(Failure::kFormat, type, text, {});
  Decoder decoder(parts, io, of_day);
  if (Failure f = decoder.decode(&out); f != Failure::kNone)
    return failure_status(f, type, text, decoder.unknown_zone());
  return out;
}

// The longest texts that PostgreSQL reads.
constexpr size_t kDateBytesMax = 129, kTimestampBytesMax = 153;

Status time_out_of_range(std::string_view what, std::string_view text) {
  return invalid_argument(fmt::format("{} out of range: \"{}\"", what, text),
                          sqlstate::kDatetimeFieldOverflow);
}

int64_t day_of(const Fields& f) {
  return days_from_civil(f.year, static_cast<int>(f.month), static_cast<int>(f.day));
}

}  // namespace

Result<int32_t> literal_zone_offset(std::string_view zone, int64_t local) {
  if (!zone.empty() && is_digit(zone[0])) {
    return invalid_argument(
               fmt::format("invalid input syntax for type numeric time zone: \"{}\"", zone))
        .with_hint("Numeric time zones must have \"-\" or \"+\" as first character.");
  }
  int32_t seconds_east = 0;
  const Failure f = read_offset(zone, &seconds_east);
  if (f == Failure::kNone) return seconds_east;
  if (f == Failure::kZone)
    return invalid_argument(fmt::format("numeric time zone \"{}\" out of range", zone));
  const std::optional<ZoneText> named = ZoneText::find(zone);
  if (!named) return invalid_argument(fmt::format("time zone \"{}\" not recognized", zone));
  return named->offset_at_local(local);
}

Result<Datum> date_input(std::string_view text, const IoContext& io) {
  ASSIGN_OR_RETURN(Fields f, read_fields(text, "date", io, false, kDateBytesMax));
  if (f.special == Reserved::kInfinity) return Datum::of_int(kDateInfinity);
  if (f.special == Reserved::kMinusInfinity) return Datum::of_int(kDateMinusInfinity);
  const int64_t days = f.special ? days_from_civil(1970, 1, 1) : day_of(f);
  if (!date_in_range(days)) return time_out_of_range("date", text);
  return Datum::of_int(days);
}

Result<Datum> timestamp_input(std::string_view text, int32_t typmod, bool with_zone,
                              const IoContext& io) {
  std::string_view type = with_zone ? "timestamp with time zone" : "timestamp";
  ASSIGN_OR_RETURN(Fields f, read_fields(text, type, io, false, kTimestampBytesMax));
  if (f.special == Reserved::kInfinity) return Datum::of_int(kTimestampInfinity);
  if (f.special == Reserved::kMinusInfinity) return Datum::of_int(kTimestampMinusInfinity);
  if (f.special) return Datum::of_int(days_from_civil(1970, 1, 1) * kMicrosPerDay);
  __int128 micros = static_cast<__int128>(day_of(f)) * kMicrosPerDay + f.clock();
  if (with_zone) micros -= f.seconds_east * kMicrosPerSecond;
  if (micros > INT64_MAX || micros < INT64_MIN || !timestamp_in_range(static_cast<int64_t>(micros)))
    return time_out_of_range("timestamp", text);
  return Datum::of_int(round_micros(static_cast<int64_t>(micros), typmod));
}

Result<Datum> time_input(std::string_view text, int32_t typmod, const IoContext& io) {
  ASSIGN_OR_RETURN(Fields f, read_fields(text, "time", io, true, kDateBytesMax));
  return Datum::of_int(round_micros(f.clock(), typmod));
}

Result<Datum> timetz_input(std::string_view text, int32_t typmod, const IoContext& io) {
  ASSIGN_OR_RETURN(Fields f, read_fields(text, "time with time zone", io, true, kDateBytesMax));
  const int64_t micros = round_micros(f.clock(), typmod);
  const int32_t west = -f.seconds_east;
  char b[12];
  std::memcpy(b, &micros, 8);
  std::memcpy(b + 8, &west, 4);
  return Datum::of_bytes({b, 12});
}

}  // namespace quorate::sql
