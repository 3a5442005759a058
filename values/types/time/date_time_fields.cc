#include "values/types/time/date_time_fields.h"

#include <algorithm>

#include "values/types/scan.h"

namespace quorate::sql {
namespace {

constexpr size_t kWordBytes = 10;

constexpr int value(TimeUnit u) { return static_cast<int>(u); }
constexpr int value(Reserved r) { return static_cast<int>(r); }

constexpr DateToken kTokens[] = {
    // clang-format off
    {"+infinity", DateWord::kReserved, value(Reserved::kInfinity)},
    {"-infinity", DateWord::kReserved, value(Reserved::kMinusInfinity)},
    {"ad", DateWord::kEra, 0},
    {"allballs", DateWord::kReserved, value(Reserved::kAllBalls)},
    {"am", DateWord::kHalfDay, 0},
    {"apr", DateWord::kMonth, 4},
    {"april", DateWord::kMonth, 4},
    {"at", DateWord::kIgnored, 0},
    {"aug", DateWord::kMonth, 8},
    {"august", DateWord::kMonth, 8},
    {"bc", DateWord::kEra, 1},
    {"d", DateWord::kUnit, value(TimeUnit::kDay)},
    {"dec", DateWord::kMonth, 12},
    {"december", DateWord::kMonth, 12},
    {"dow", DateWord::kUnit, value(TimeUnit::kDayOfWeek)},
    {"doy", DateWord::kUnit, value(TimeUnit::kDayOfYear)},
    {"dst", DateWord::kSummerTime, 3600},
    {"epoch", DateWord::kReserved, value(Reserved::kEpoch)},
    {"feb", DateWord::kMonth, 2},
    {"february", DateWord::kMonth, 2},
    {"fri", DateWord::kWeekday, 5},
    {"friday", DateWord::kWeekday, 5},
    {"h", DateWord::kUnit, value(TimeUnit::kHour)},
    {"infinity", DateWord::kReserved, value(Reserved::kInfinity)},
    {"isodow", DateWord::kUnit, value(TimeUnit::kIsoDayOfWeek)},
    {"isoyear", DateWord::kUnit, value(TimeUnit::kIsoYear)},
    {"j", DateWord::kUnit, value(TimeUnit::kJulian)},
    {"jan", DateWord::kMonth, 1},
    {"january", DateWord::kMonth, 1},
    {"jd", DateWord::kUnit, value(TimeUnit::kJulian)},
    {"jul", DateWord::kMonth, 7},
    {"julian", DateWord::kUnit, value(TimeUnit::kJulian)},
    {"july", DateWord::kMonth, 7},
    {"jun", DateWord::kMonth, 6},
    {"june", DateWord::kMonth, 6},
    {"m", DateWord::kUnit, value(TimeUnit::kMonth)},
    {"mar", DateWord::kMonth, 3},
    {"march", DateWord::kMonth, 3},
    {"may", DateWord::kMonth, 5},
    {"mm", DateWord::kUnit, value(TimeUnit::kMinute)},
    {"mon", DateWord::kWeekday, 1},
    {"monday", DateWord::kWeekday, 1},
    {"nov", DateWord::kMonth, 11},
    {"november", DateWord::kMonth, 11},
    {"now", DateWord::kReserved, value(Reserved::kNow)},
    {"oct", DateWord::kMonth, 10},
    {"october", DateWord::kMonth, 10},
    {"on", DateWord::kIgnored, 0},
    {"pm", DateWord::kHalfDay, 1},
    {"s", DateWord::kUnit, value(TimeUnit::kSecond)},
    {"sat", DateWord::kWeekday, 6},
    {"saturday", DateWord::kWeekday, 6},
    {"sep", DateWord::kMonth, 9},
    {"sept", DateWord::kMonth, 9},
    {"september", DateWord::kMonth, 9},
    {"sun", DateWord::kWeekday, 0},
    {"sunday", DateWord::kWeekday, 0},
    {"t", DateWord::kIsoTime, 0},
    {"thu", DateWord::kWeekday, 4},
    {"thur", DateWord::kWeekday, 4},
    {"thurs", DateWord::kWeekday, 4},
    {"thursday", DateWord::kWeekday, 4},
    {"today", DateWord::kReserved, value(Reserved::kToday)},
    {"tomorrow", DateWord::kReserved, value(Reserved::kTomorrow)},
    {"tue", DateWord::kWeekday, 2},
    {"tues", DateWord::kWeekday, 2},
    {"tuesday", DateWord::kWeekday, 2},
    {"wed", DateWord::kWeekday, 3},
    {"wednesday", DateWord::kWeekday, 3},
    {"weds", DateWord::kWeekday, 3},
    {"y", DateWord::kUnit, value(TimeUnit::kYear)},
    {"yesterday", DateWord::kReserved, value(Reserved::kYesterday)},
    // clang-format on
};

constexpr std::pair<std::string_view, TimeUnit> kUnits[] = {
    {"c", TimeUnit::kCentury},
    {"cent", TimeUnit::kCentury},
    {"centuries", TimeUnit::kCentury},
    {"century", TimeUnit::kCentury},
    {"d", TimeUnit::kDay},
    {"day", TimeUnit::kDay},
    {"days", TimeUnit::kDay},
    {"dec", TimeUnit::kDecade},
    {"decade", TimeUnit::kDecade},
    {"decades", TimeUnit::kDecade},
    {"decs", TimeUnit::kDecade},
    {"h", TimeUnit::kHour},
    {"hour", TimeUnit::kHour},
    {"hours", TimeUnit::kHour},
    {"hr", TimeUnit::kHour},
    {"hrs", TimeUnit::kHour},
    {"m", TimeUnit::kMinute},
    {"microsecon", TimeUnit::kMicrosecond},
    {"mil", TimeUnit::kMillennium},
    {"millennia", TimeUnit::kMillennium},
    {"millennium", TimeUnit::kMillennium},
    {"millisecon", TimeUnit::kMillisecond},
    {"mils", TimeUnit::kMillennium},
    {"min", TimeUnit::kMinute},
    {"mins", TimeUnit::kMinute},
    {"minute", TimeUnit::kMinute},
    {"minutes", TimeUnit::kMinute},
    {"mon", TimeUnit::kMonth},
    {"mons", TimeUnit::kMonth},
    {"month", TimeUnit::kMonth},
    {"months", TimeUnit::kMonth},
    {"ms", TimeUnit::kMillisecond},
    {"msec", TimeUnit::kMillisecond},
    {"msecond", TimeUnit::kMillisecond},
    {"mseconds", TimeUnit::kMillisecond},
    {"msecs", TimeUnit::kMillisecond},
    {"qtr", TimeUnit::kQuarter},
    {"quarter", TimeUnit::kQuarter},
    {"s", TimeUnit::kSecond},
    {"sec", TimeUnit::kSecond},
    {"second", TimeUnit::kSecond},
    {"seconds", TimeUnit::kSecond},
    {"secs", TimeUnit::kSecond},
    {"timezone", TimeUnit::kZone},
    {"timezone_h", TimeUnit::kZoneHour},
    {"timezone_m", TimeUnit::kZoneMinute},
    {"us", TimeUnit::kMicrosecond},
    {"usec", TimeUnit::kMicrosecond},
    {"usecond", TimeUnit::kMicrosecond},
    {"useconds", TimeUnit::kMicrosecond},
    {"usecs", TimeUnit::kMicrosecond},
    {"w", TimeUnit::kWeek},
    {"week", TimeUnit::kWeek},
    {"weeks", TimeUnit::kWeek},
    {"y", TimeUnit::kYear},
    {"year", TimeUnit::kYear},
    {"years", TimeUnit::kYear},
    {"yr", TimeUnit::kYear},
    {"yrs", TimeUnit::kYear},
};

static_assert(std::is_sorted(std::begin(kTokens), std::end(kTokens),
                             [](const auto& a, const auto& b) { return a.text < b.text; }) &&
              std::is_sorted(std::begin(kUnits), std::end(kUnits)));

bool is_punctuation(char c) { return c > ' ' && c < 127 && !is_digit(c) && !is_alpha(c); }

}  // namespace

std::string ascii_lower(std::string_view s) {
  std::string out(s);
  for (char& c : out) c = to_lower(c);
  return out;
}

std::string ascii_upper(std::string_view s) {
  std::string out(s);
  for (char& c : out) c = is_alpha(c) ? static_cast<char>(c & ~32) : c;
  return out;
}

const DateToken* find_date_token(std::string_view word) {
  word = word.substr(0, kWordBytes);
  const auto* end = std::end(kTokens);
  const auto* it =
      std::lower_bound(std::begin(kTokens), end, word,
                       [](const DateToken& t, std::string_view w) { return t.text < w; });
  return it != end && it->text == word ? it : nullptr;
}

std::optional<TimeUnit> find_time_unit(std::string_view word) {
  word = word.substr(0, kWordBytes);
  const auto* end = std::end(kUnits);
  const auto* it = std::lower_bound(std::begin(kUnits), end, word,
                                    [](const auto& u, std::string_view w) { return u.first < w; });
  if (it == end || it->first != word) return std::nullopt;
  return it->second;
}

bool TextFields::split(std::string_view text, size_t bytes_max) {
  size_ = 0;
  size_t i = 0, out = 0;
  const auto at = [&] { return i < text.size() ? text[i] : '\0'; };
  // Each field takes a byte more than it has, so that the limit is PostgreSQL's.
  const auto put = [&] {
    if (out + 1 >= bytes_max) return false;
    buffer_[out++] = to_lower(text[i++]);
    return true;
  };
  const auto put_while = [&](auto accept) {
    while (i < text.size() && accept(text[i])) {
      if (!put()) return false;
    }
    return true;
  };
  const auto alnum = [](char c) { return is_digit(c) || is_alpha(c); };
  while (i < text.size()) {
    if (is_blank(at())) {
      ++i;
      continue;
    }
    if (size_ >= kFieldsMax) return false;
    const size_t begin = out;
    using Kind = TextField::Kind;
    Kind kind = Kind::kNumber;
    if (is_digit(at())) {
      if (!put_while(is_digit)) return false;
      const char separator = at();
      if (separator == ':') {
        kind = Kind::kTime;
        if (!put_while([](char c) { return is_digit(c) || c == ':' || c == '.'; })) return false;
      } else if (separator == '-' || separator == '/' || separator == '.') {
        if (!put()) return false;
        if (is_digit(at())) {
          kind = separator == '.' ? Kind::kNumber : Kind::kDate;
          if (!put_while(is_digit)) return false;
          // Three fields only with the same separator.
          if (at() == separator) {
            kind = Kind::kDate;
            if (!put_while([&](char c) { return is_digit(c) || c == separator; })) return false;
          }
        } else {
          kind = Kind::kDate;
          if (!put_while([&](char c) { return alnum(c) || c == separator; })) return false;
        }
      }
    } else if (at() == '.') {
      if (!put() || !put_while(is_digit)) return false;
    } else if (is_alpha(at())) {
      kind = Kind::kWord;
      if (!put_while(is_alpha)) return false;
      // A month with its separators, or a zone's name. Before a digit or a plus only where the word
      // is none of those that stand before numbers ("t04:05").
      const char next = at();
      if (next == '-' || next == '/' || next == '.' ||
          ((next == '+' || is_digit(next)) &&
           find_date_token({buffer_.data() + begin, out - begin}) == nullptr)) {
        kind = Kind::kDate;
        if (!put() || !put_while([&](char c) {
              return alnum(c) || c == '+' || c == '-' || c == '/' || c == '_' || c == '.' ||
                     c == ':';
            })) {
          return false;
        }
      }
    } else if (at() == '+' || at() == '-') {
      if (!put()) return false;
      while (is_blank(at())) ++i;
      if (is_digit(at())) {
        kind = Kind::kSigned;
        if (!put_while([](char c) { return is_digit(c) || c == ':' || c == '.' || c == '-'; }))
          return false;
      } else if (is_alpha(at())) {
        kind = Kind::kSpecial;
        if (!put_while(is_alpha)) return false;
      } else {
        return false;
      }
    } else if (is_punctuation(at())) {
      ++i;
      continue;
    } else {
      return false;
    }
    fields_[size_++] = {kind, {buffer_.data() + begin, out - begin}};
    ++out;
  }
  return true;
}

}  // namespace quorate::sql
