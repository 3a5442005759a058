#include "values/types/time/zone_table.h"

#include <algorithm>
#include <charconv>

#include "values/types/scan.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {
namespace {

constexpr int64_t kOneHour = 3600, kOneDay = 86400;
// The Gregorian calendar, with its weekdays, repeats after this time.
constexpr int64_t kCycleYears = 400, kCycle = 146097 * kOneDay;
constexpr std::string_view kDefaultRules = ",M3.2.0,M11.1.0";

// --- POSIX strings ---

// Takes a text apart from its beginning; once something does not fit, nothing after it does.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}

  bool ok() const { return ok_; }
  bool done() const { return rest_.empty(); }
  bool at(char c) const { return !rest_.empty() && rest_[0] == c; }
  bool take(char c) {
    if (!at(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void expect(char c) { ok_ &= take(c); }

  // "CET", "<+02>"
  std::string name() {
    const bool quoted = take('<');
    size_t end = quoted ? rest_.find('>') : rest_.find_first_of("0123456789,-+");
    if (end == std::string_view::npos) {
      ok_ &= !quoted;
      end = rest_.size();
    }
    std::string out(rest_.substr(0, end));
    rest_.remove_prefix(end);
    if (quoted) expect('>');
    return out;
  }

  int number(int min, int max) {
    int v = 0;
    const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), v);
    ok_ &= !rest_.empty() && is_digit(rest_[0]) && error == std::errc() && v >= min && v <= max;
    if (ok_) rest_.remove_prefix(static_cast<size_t>(end - rest_.data()));
    return ok_ ? v : min;
  }

  // [+-]hh[:mm[:ss]]; up to a week, as rules of tz files have it.
  int32_t seconds() {
    const bool negative = take('-');
    if (!negative) take('+');
    int32_t v = number(0, 167) * 3600;
    if (take(':')) {
      v += number(0, 59) * 60;
      if (take(':')) v += number(0, 60);
    }
    return negative ? -v : v;
  }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

// The day and the local time of a yearly change.
struct Rule {
  enum class Kind : uint8_t { kJulian, kDayOfYear, kMonthWeekDay } kind = Kind::kDayOfYear;
  int month = 0, week = 0, day = 0;
  int32_t clock = 2 * kOneHour;
};

Rule read_rule(Scanner* s) {
  Rule r;
  if (s->take('J')) {
    r.kind = Rule::Kind::kJulian;
    r.day = s->number(1, 365);
  } else if (s->take('M')) {
    r.kind = Rule::Kind::kMonthWeekDay;
    r.month = s->number(1, 12);
    s->expect('.');
    r.week = s->number(1, 5);
    s->expect('.');
    r.day = s->number(0, 6);
  } else {
    r.day = s->number(0, 365);
  }
  if (s->take('/')) r.clock = s->seconds();
  return r;
}

// Seconds since the year's beginning, both in UTC, where `west` is the offset until the change.
int64_t time_in_year(const Rule& r, int64_t year, int32_t west) {
  int64_t day = r.day;
  if (r.kind == Rule::Kind::kJulian) {
    // Day 60 is always the first of March.
    day = r.day - 1 + (r.day >= 60 && days_in_month(year, 2) == 29 ? 1 : 0);
  } else if (r.kind == Rule::Kind::kMonthWeekDay) {
    const int64_t first = days_from_civil(year, r.month, 1);
    int64_t offset = (r.day - weekday(first) + 7) % 7 + 7 * (r.week - 1);
    while (offset >= days_in_month(year, r.month)) offset -= 7;
    day = first + offset - days_from_civil(year, 1, 1);
  }
  return day * kOneDay + r.clock + west;
}

int64_t start_of_year(int64_t year) {
  return (days_from_civil(year, 1, 1) - days_from_civil(1970, 1, 1)) * kOneDay;
}

// --- TZif ---

int64_t big_endian(const char* p, size_t size) {
  uint64_t v = (*p & 0x80) != 0 ? ~uint64_t{0} : 0;
  for (size_t i = 0; i < size; ++i) v = v << 8 | static_cast<unsigned char>(p[i]);
  return static_cast<int64_t>(v);
}

// One of a file's two blocks: the first has times of 32 bits, the second of 64.
struct Block {
  static constexpr size_t kHeaderBytes = 44;
  char version = 0;
  size_t ut_flags = 0, standard_flags = 0, leaps = 0, changes = 0, periods = 0, chars = 0;

  static std::optional<Block> at(BytesView b) {
    if (b.size() < kHeaderBytes || b.substr(0, 4) != "TZif") return std::nullopt;
    Block out;
    out.version = b[4];
    size_t* const counts[] = {&out.ut_flags, &out.standard_flags, &out.leaps,
                              &out.changes,  &out.periods,        &out.chars};
    for (size_t i = 0; i < std::size(counts); ++i) {
      const int64_t n = big_endian(b.data() + 20 + 4 * i, 4);
      if (n < 0 || n > 10'000) return std::nullopt;
      *counts[i] = static_cast<size_t>(n);
    }
    return out;
  }
  size_t size(size_t time_bytes) const {
    return kHeaderBytes + changes * (time_bytes + 1) + periods * 6 + chars +
           leaps * (time_bytes + 4) + standard_flags + ut_flags;
  }
};

}  // namespace

size_t ZoneTable::add_period(ZonePeriod period) {
  periods_.push_back(std::move(period));
  return periods_.size() - 1;
}

std::optional<ZoneTable> ZoneTable::from_posix(std::string_view text) {
  Scanner s(text);
  const std::string standard = s.name();
  if (!s.ok() || s.done()) return std::nullopt;
  const int32_t west = s.seconds();
  ZoneTable out;
  out.add_period({-west, false, standard});
  if (!s.ok() || s.done()) return s.ok() ? std::optional(std::move(out)) : std::nullopt;

  const std::string summer = s.name();
  int32_t summer_west = west - static_cast<int32_t>(kOneHour);
  if (!s.done() && !s.at(',') && !s.at(';')) summer_west = s.seconds();
  if (!s.ok() || summer.empty()) return std::nullopt;
  if (s.done()) s = Scanner(kDefaultRules);
  if (!s.take(',')) s.expect(';');
  const Rule begin = read_rule(&s);
  s.expect(',');
  const Rule end = read_rule(&s);
  if (!s.ok() || !s.done()) return std::nullopt;

  out.add_period({-summer_west, true, summer});
  constexpr int64_t kFirstYear = 1970 - kCycleYears / 2;
  for (int64_t year = kFirstYear; year <= kFirstYear + kCycleYears; ++year) {
    int64_t from = time_in_year(begin, year, west), to = time_in_year(end, year, summer_west);
    const bool southern = to < from;
    if (southern) std::swap(from, to);
    const int64_t length = start_of_year(year + 1) - start_of_year(year);
    // Summer time that fills the year has no changes.
    if (!southern && (from == to || to - from >= length + west - summer_west)) continue;
    out.times_.insert(out.times_.end(), {start_of_year(year) + from, start_of_year(year) + to});
    out.types_.push_back(southern ? 0 : 1);
    out.types_.push_back(southern ? 1 : 0);
  }
  if (out.times_.empty()) out.periods_.erase(out.periods_.begin());
  out.repeats_back_ = out.repeats_ahead_ = !out.times_.empty();
  return out;
}

std::optional<ZoneTable> ZoneTable::from_file(BytesView content) {
  std::optional<Block> block = Block::at(content);
  if (!block) return std::nullopt;
  size_t time_bytes = 4;
  if (block->version != 0) {
    if (content.size() < block->size(4)) return std::nullopt;
    content.remove_prefix(block->size(4));
    block = Block::at(content);
    if (!block) return std::nullopt;
    time_bytes = 8;
  }
  if (content.size() < block->size(time_bytes) || block->periods == 0 || block->periods > 255 ||
      block->leaps != 0) {
    return std::nullopt;
  }
  ZoneTable out;
  const char* times = content.data() + Block::kHeaderBytes;
  const char* types = times + block->changes * time_bytes;
  const char* periods = types + block->changes;
  const BytesView names(periods + block->periods * 6, block->chars);
  for (size_t i = 0; i < block->periods; ++i) {
    const char* p = periods + i * 6;
    const size_t at = static_cast<unsigned char>(p[5]);
    if (at >= names.size()) return std::nullopt;
    out.add_period({static_cast<int32_t>(big_endian(p, 4)), p[4] != 0,
                    std::string(names.substr(at, names.find('\0', at) - at)),
                    at == 0 || names[at - 1] == '\0'});
  }
  for (size_t i = 0; i < block->changes; ++i) {
    const auto type = static_cast<uint8_t>(types[i]);
    if (type >= block->periods) return std::nullopt;
    out.times_.push_back(big_endian(times + i * time_bytes, time_bytes));
    out.types_.push_back(type);
  }
  if (!std::is_sorted(out.times_.begin(), out.times_.end())) return std::nullopt;

  if (time_bytes == 8) {
    BytesView footer = content.substr(block->size(time_bytes));
    if (footer.size() > 2 && footer.front() == '\n' && footer.back() == '\n') {
      footer = footer.substr(1, footer.size() - 2);
      if (std::optional<ZoneTable> rule = from_posix(footer)) out.extend(*rule);
    }
  }
  // The period before the first change is the file's first, unless a change leads to that one.
  const bool used = std::find(out.types_.begin(), out.types_.end(), 0) != out.types_.end();
  if (used) out.initial_ = static_cast<uint8_t>(&out.first_standard() - out.periods_.data());
  return out;
}

// Goes on after the file's last change with those of its rule, for a cycle of the calendar.
void ZoneTable::extend(const ZoneTable& rule) {
  if (rule.times_.empty()) return;
  const size_t first = periods_.size();
  for (ZonePeriod p : rule.periods_) {
    const auto known = std::find_if(periods_.begin(), periods_.end(), [&](const ZonePeriod& q) {
      return q.abbreviation == p.abbreviation;
    });
    if (known != periods_.end()) p.findable = known->findable;
    add_period(std::move(p));
  }
  // A last change that changes nothing is a mark of the file's writer, not the rule's beginning.
  while (times_.size() > 1 && types_.back() == types_[types_.size() - 2]) {
    times_.pop_back();
    types_.pop_back();
  }
  repeats_back_ = times_.empty();
  const int64_t end =
      (times_.empty() ? rule.times_.front() : times_.back()) + kCycle + 366 * kOneDay;
  for (int64_t shift : {int64_t{0}, kCycle}) {
    for (size_t i = 0; i < rule.times_.size(); ++i) {
      const int64_t time = rule.times_[i] + shift;
      if (!times_.empty() && time <= times_.back()) continue;
      if (time > end) break;
      times_.push_back(time);
      types_.push_back(static_cast<uint8_t>(first + rule.types_[i]));
    }
  }
  repeats_ahead_ = true;
}

int64_t ZoneTable::fold(int64_t* time) const {
  int64_t cycles = 0;
  if (repeats_back_ && *time < times_.front()) {
    cycles = -((times_.front() - *time - 1) / kCycle + 1);
  } else if (repeats_ahead_ && *time >= times_.back()) {
    cycles = (*time - times_.back()) / kCycle + 1;
  }
  *time -= cycles * kCycle;
  return cycles * kCycle;
}

size_t ZoneTable::changes_until(int64_t time) const {
  return static_cast<size_t>(std::upper_bound(times_.begin(), times_.end(), time) - times_.begin());
}

const ZonePeriod& ZoneTable::first_standard() const {
  const auto it =
      std::find_if(periods_.begin(), periods_.end(), [](const ZonePeriod& p) { return !p.is_dst; });
  return it == periods_.end() ? periods_.front() : *it;
}

const ZonePeriod& ZoneTable::at(int64_t time) const {
  fold(&time);
  const size_t n = changes_until(time);
  return periods_[n == 0 ? initial_ : types_[n - 1]];
}

ZoneTable::Change ZoneTable::next_change(int64_t time) const {
  const int64_t shift = fold(&time);
  const size_t n = changes_until(time);
  const ZonePeriod* before = n == 0 ? &first_standard() : &periods_[types_[n - 1]];
  if (n == times_.size()) return {before, nullptr, 0};
  return {before, &periods_[types_[n]], times_[n] + shift};
}

const ZonePeriod* ZoneTable::meaning_of(std::string_view abbreviation, int64_t time) const {
  const auto matches = [&](size_t i) {
    const ZonePeriod& p = periods_[types_[i]];
    return p.findable && p.abbreviation == abbreviation;
  };
  const size_t n = changes_until(time);
  for (size_t i = n; i > 0; --i) {
    if (matches(i - 1)) return &periods_[types_[i - 1]];
  }
  for (size_t i = n; i < times_.size(); ++i) {
    if (matches(i)) return &periods_[types_[i]];
  }
  return nullptr;
}

std::optional<int32_t> ZoneTable::only_offset() const {
  for (const ZonePeriod& p : periods_) {
    if (p.seconds_east != periods_.front().seconds_east) return std::nullopt;
  }
  return periods_.front().seconds_east;
}

}  // namespace quorate::sql
