// Values of settings: how they are read, checked and shown (PostgreSQL's guc.c, in words).
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include "sql/plan/rules.h"
#include "sql/settings/settings.h"
#include "values/functions/quote.h"
#include "values/types/interval.h"
#include "values/types/text_encoding.h"
#include "values/types/zone_text.h"

namespace quorate::sql {
namespace {

std::string lower(std::string_view s) {
  std::string out(s);
  for (char& c : out)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c + 32);
  return out;
}

std::string_view trim(std::string_view s) {
  while (!s.empty() && (s.front() == ' ' || (s.front() >= '\t' && s.front() <= '\r')))
    s.remove_prefix(1);
  while (!s.empty() && (s.back() == ' ' || (s.back() >= '\t' && s.back() <= '\r')))
    s.remove_suffix(1);
  return s;
}

Status invalid_value(const SettingInfo& info, std::string_view value) {
  return invalid_argument("invalid value for parameter \"" + std::string(info.name) + "\": \"" +
                          std::string(value) + "\"");
}

// true, yes, on, 1 and their unambiguous beginnings.
std::optional<bool> read_bool(std::string_view text) {
  std::string v = lower(text);
  auto begins = [&](std::string_view word, size_t least) {
    return v.size() >= least && word.substr(0, v.size()) == v;
  };
  if (begins("true", 1) || begins("yes", 1) || v == "on" || v == "1") return true;
  if (begins("false", 1) || begins("no", 1) || begins("off", 2) || v == "0") return false;
  return std::nullopt;
}

struct UnitName {
  std::string_view name;
  double size;  // in microseconds or bytes
};
// From the largest to the smallest; what is shown takes the largest that divides evenly.
constexpr UnitName kTimeUnits[] = {{"d", 864e8}, {"h", 36e8}, {"min", 6e7},
                                   {"s", 1e6},   {"ms", 1e3}, {"us", 1}};
constexpr UnitName kMemoryUnits[] = {
    {"TB", 0x1p40}, {"GB", 0x1p30}, {"MB", 0x1p20}, {"kB", 0x1p10}, {"B", 1}};
// By SettingUnit.
constexpr UnitName kBaseUnits[] = {{"", 1},         {"ms", 1e3},  {"s", 1e6}, {"kB", 0x1p10},
                                   {"8kB", 0x1p13}, {"min", 6e7}, {"B", 1},   {"MB", 0x1p20}};

double unit_size(SettingUnit unit) { return kBaseUnits[static_cast<size_t>(unit)].size; }
bool is_memory_unit(SettingUnit unit) { return base_unit(unit).ends_with('B'); }

std::span<const UnitName> units_of(SettingUnit unit) {
  if (unit == SettingUnit::kNone) return {};
  if (is_memory_unit(unit)) return kMemoryUnits;
  return kTimeUnits;
}

std::string plain(const SettingInfo& info, double v) {
  return info.kind == SettingKind::kInt ? fmt::format("{}", v + 0.0) : fmt::format("{:g}", v);
}

Result<std::string> read_number(const SettingInfo& info, std::string_view given) {
  std::string_view text = trim(given);
  double v = 0;
  const char* begin = text.data();
  const char* end = begin + text.size();
  if (begin != end && *begin == '+') ++begin;
  auto [rest, error] = std::from_chars(begin, end, v);
  if (error != std::errc() || !std::isfinite(v)) return invalid_value(info, given);
  std::string_view unit = trim({rest, static_cast<size_t>(end - rest)});
  std::span<const UnitName> units = units_of(info.unit);
  if (!unit.empty()) {
    bool known = false;
    for (const UnitName& u : units) {
      if (u.name != unit) continue;
      v = v * u.size / unit_size(info.unit);
      known = true;
      break;
    }
    if (!known) {
      Status s = invalid_value(info, given);
      if (!units.empty() && !is_memory_unit(info.unit))
        return std::move(s).with_hint(
            "Valid units for this parameter are \"us\", \"ms\", \"s\", \"min\", \"h\", and \"d\".");
      if (!units.empty())
        return std::move(s).with_hint(
            "Valid units for this parameter are \"B\", \"kB\", \"MB\", \"GB\", and \"TB\".");
      return s;
    }
  }
  if (info.kind == SettingKind::kInt) v = std::rint(v);
  if (v < info.min || v > info.max) {
    std::string_view base = base_unit(info.unit);
    return invalid_argument(plain(info, v) + (base.empty() ? "" : " ") + std::string(base) +
                            " is outside the valid range for parameter \"" +
                            std::string(info.name) + "\" (" + plain(info, info.min) + " .. " +
                            plain(info, info.max) + ")");
  }
  if (v > 0 && !info.bare) {
    const double amount = v * unit_size(info.unit);
    for (const UnitName& u : units)
      if (std::fmod(amount, u.size) == 0) return plain(info, amount / u.size) + std::string(u.name);
  }
  return plain(info, v);
}

Result<std::string> read_choice(const SettingInfo& info, std::string_view given) {
  std::string v = lower(given);
  std::vector<std::string> choices = choices_of(info);
  for (const std::string& c : choices)
    if (c == v) return c;
  // Words for on and off where the setting has these among others.
  if (std::optional<bool> b = read_bool(v)) {
    for (const std::string& c : choices)
      if (c == (*b ? "on" : "off")) return c;
  }
  std::string hint = "Available values: ";
  for (size_t i = 0; i < choices.size(); ++i) hint += (i > 0 ? ", " : "") + choices[i];
  return std::move(invalid_value(info, given)).with_hint(hint + ".");
}

Result<std::string> read_date_style(const SettingInfo& info, std::string_view given,
                                    const std::string& before) {
  DateStyle style = DateStyle::kIso;
  DateOrder order = DateOrder::kMdy;
  std::string bad;
  parse_date_style(before, &style, &order, &bad);
  if (!parse_date_style(given, &style, &order, &bad)) {
    Status s = invalid_value(info, given);
    if (bad.empty()) return std::move(s).with_detail("Conflicting \"datestyle\" specifications.");
    return std::move(s).with_detail("Unrecognized key word: \"" + bad + "\".");
  }
  static constexpr std::string_view kStyles[] = {"ISO", "Postgres", "SQL", "German"};
  static constexpr std::string_view kOrders[] = {"MDY", "DMY", "YMD"};
  return std::string(kStyles[static_cast<size_t>(style)]) + ", " +
         std::string(kOrders[static_cast<size_t>(order)]);
}

Result<std::string> read_encoding(const SettingInfo& info, std::string_view given) {
  const Encoding* encoding = find_encoding(given);
  if (encoding == nullptr) return invalid_value(info, given);
  // Text that is ASCII alone is the same in both; COPY converts others by its option.
  if (encoding->is_utf8() || encoding->name == "SQL_ASCII") return std::string(encoding->name);
  return unimplemented("the client encoding " + std::string(given));
}

Result<std::string> read_time_zone(const SettingInfo& info, std::string_view given) {
  std::string v = lower(given);
  if (v == "default" || v == "local") return std::string(info.initial);
  std::optional<int64_t> seconds;
  if (v.starts_with("interval")) {
    std::string_view rest = trim(given.substr(8));
    if (rest.size() < 2 || rest.front() != '\'' || rest.back() != '\'')
      return invalid_value(info, given);
    ASSIGN_OR_RETURN(const Interval east,
                     parse_interval(rest.substr(1, rest.size() - 2), -1, IntervalStyle::kPostgres));
    if (east.months != 0 || east.days != 0) {
      return std::move(invalid_value(info, given))
          .with_detail(east.months != 0 ? "Cannot specify months in time zone interval."
                                        : "Cannot specify days in time zone interval.");
    }
    seconds = east.micros / kMicrosPerSecond;
  } else {
    // Hours east; every other text counts as POSIX does, '+05:30' westward.
    const std::string text(given);
    char* end = nullptr;
    const double hours = std::strtod(text.c_str(), &end);
    if (end != text.c_str() && *end == '\0')
      seconds = static_cast<int64_t>(std::clamp(hours, -1e6, 1e6) * 3600);
  }
  std::shared_ptr<const TimeZone> zone;
  if (seconds) {
    if (std::abs(*seconds) < 168 * 3600) zone = fixed_time_zone(static_cast<int32_t>(*seconds));
    if (zone == nullptr) {
      return std::move(invalid_value(info, given))
          .with_detail("UTC timezone offset is out of range.");
    }
    return zone->name();
  }
  zone = find_time_zone(given);
  if (zone != nullptr) return zone->name();
  // PostgreSQL takes no abbreviation here. This database did from the start: "MSK" is its offset.
  const std::optional<ZoneText> abbreviation = ZoneText::find_abbreviation(given);
  if (!abbreviation) return invalid_value(info, given);
  return abbreviation->fixed() ? fixed_time_zone(*abbreviation->fixed())->name()
                               : abbreviation->zone()->name();
}

Result<std::string> read_relation_kinds(const SettingInfo& info, const std::string& given) {
  const auto kinds = split_identifiers(given);
  if (!kinds) return invalid_value(info, given).with_detail("List syntax is invalid.");
  for (const std::string& kind : *kinds)
    if (kind != "view" && kind != "foreign-table")
      return invalid_value(info, given).with_detail("Unrecognized key word: \"" + kind + "\".");
  return given;
}

Result<std::string> read_disabled_rules(const SettingInfo& info, const std::string& given) {
  const Result<RuleSwitches> rules = RuleSwitches::parse(given);
  if (rules.ok()) return given;
  return invalid_value(info, given).with_detail(std::string(rules.status().message()));
}

Result<std::string> read_extra_checks(const SettingInfo& info, const std::string& given) {
  std::string list = lower(given);
  if (list == "all" || list == "none") return list;
  const auto checks = split_identifiers(list);
  if (!checks) return invalid_value(info, given).with_detail("List syntax is invalid.");
  for (const std::string& check : *checks)
    if (check != "shadowed_variables" && check != "too_many_rows" &&
        check != "strict_multi_assignment")
      return invalid_value(info, given).with_detail("Unrecognized key word: \"" + check + "\".");
  return list;
}

Result<std::string> read_string(const SettingInfo& info, std::span<const std::string> values,
                                const std::string& before) {
  if (info.name == "search_path") {
    // One value may itself be a list (start-up parameters, set_config).
    std::string joined;
    for (const std::string& v : values)
      joined += (joined.empty() ? "" : ", ") + (values.size() == 1 ? v : quoted_identifier(v));
    if (!split_identifiers(joined))
      return std::move(invalid_value(info, joined)).with_detail("List syntax is invalid.");
    return joined;
  }
  std::string given;
  for (const std::string& v : values) given += (given.empty() ? "" : ", ") + v;
  if (info.name.starts_with("plpgsql.extra_")) return read_extra_checks(info, given);
  if (info.name == "quorate.disabled_rules") return read_disabled_rules(info, given);
  if (info.name == "DateStyle") return read_date_style(info, given, before);
  if (info.name == "restrict_nonsystem_relation_kind") return read_relation_kinds(info, given);
  if (values.size() > 1)
    return invalid_argument("SET " + std::string(info.name) + " takes only one argument");
  if (info.name == "client_encoding") return read_encoding(info, given);
  if (info.name == "TimeZone") return read_time_zone(info, given);
  if (info.name == "quorate.traceparent" && !given.empty() && !TraceParent::parse(given))
    return std::move(invalid_value(info, given))
        .with_detail(
            "Expected 00-TRACE_ID-PARENT_ID-FLAGS with 32, 16 and 2 lowercase hex digits.");
  if (info.name == "role" && lower(given) == "none") return std::string("none");
  return given;
}

}  // namespace

bool parse_date_style(std::string_view text, DateStyle* style, DateOrder* order, std::string* bad) {
  std::optional<DateStyle> new_style;
  std::optional<DateOrder> new_order;
  bool conflict = false;
  auto put = [&](auto& slot, auto v) {
    conflict |= slot.has_value() && *slot != v;
    slot = v;
  };
  while (!text.empty()) {
    size_t comma = text.find(',');
    std::string word = lower(trim(text.substr(0, comma)));
    text = comma == std::string_view::npos ? std::string_view() : text.substr(comma + 1);
    if (word == "iso")
      put(new_style, DateStyle::kIso);
    else if (word == "sql")
      put(new_style, DateStyle::kSql);
    else if (word.starts_with("postgres"))
      put(new_style, DateStyle::kPostgres);
    else if (word == "german") {
      put(new_style, DateStyle::kGerman);
      if (!new_order) new_order = DateOrder::kDmy;
    } else if (word == "ymd")
      put(new_order, DateOrder::kYmd);
    else if (word == "dmy" || word.starts_with("euro"))
      put(new_order, DateOrder::kDmy);
    else if (word == "mdy" || word == "us" || word.starts_with("noneuro"))
      put(new_order, DateOrder::kMdy);
    else if (word == "default") {
      if (!new_style) new_style = DateStyle::kIso;
      if (!new_order) new_order = DateOrder::kMdy;
    } else {
      *bad = word;
      return false;
    }
  }
  if (conflict) return false;
  *style = new_style.value_or(*style);
  *order = new_order.value_or(*order);
  return true;
}

std::optional<std::vector<std::string>> split_identifiers(std::string_view list) {
  std::vector<std::string> out;
  std::string_view rest = trim(list);
  if (rest.empty()) return out;
  for (;;) {
    std::string name;
    if (rest.starts_with('"')) {
      size_t i = 1;
      for (;; ++i) {
        if (i >= rest.size()) return std::nullopt;
        if (rest[i] != '"') {
          name.push_back(rest[i]);
        } else if (i + 1 < rest.size() && rest[i + 1] == '"') {
          name.push_back('"');
          ++i;
        } else {
          break;
        }
      }
      rest = trim(rest.substr(i + 1));
    } else {
      size_t end = rest.find_first_of(", \t\n\r");
      name = lower(rest.substr(0, end));
      if (name.empty()) return std::nullopt;
      rest = end == std::string_view::npos ? std::string_view() : trim(rest.substr(end));
    }
    out.push_back(std::move(name));
    if (rest.empty()) return out;
    if (!rest.starts_with(',')) return std::nullopt;
    rest = trim(rest.substr(1));
  }
}

std::string_view base_unit(SettingUnit unit) { return kBaseUnits[static_cast<size_t>(unit)].name; }

std::string in_base_unit(const SettingInfo& info, std::string_view canonical) {
  if (info.unit == SettingUnit::kNone) return std::string(canonical);
  SettingInfo bare = info;
  bare.bare = true;
  const Result<std::string> number = read_number(bare, canonical);
  return number.ok() ? *number : std::string(canonical);
}

std::vector<std::string> choices_of(const SettingInfo& info) {
  char separator = info.choices.find('|') != std::string_view::npos ? '|' : ' ';
  std::vector<std::string> out;
  std::string_view rest = info.choices;
  while (!rest.empty()) {
    size_t at = rest.find(separator);
    out.emplace_back(rest.substr(0, at));
    rest = at == std::string_view::npos ? std::string_view() : rest.substr(at + 1);
  }
  return out;
}

bool is_done_here(const SettingInfo& info, std::string_view canonical) {
  if (info.only == nullptr) return true;
  const std::string v = lower(canonical);
  for (std::string_view rest = info.only;;) {
    const size_t end = rest.find('|');
    std::string one = lower(rest.substr(0, end));
    const bool begins = one.ends_with('*');
    if (begins) one.pop_back();
    if (begins ? v.starts_with(one) : v == one) return true;
    if (end == std::string_view::npos) return false;
    rest.remove_prefix(end + 1);
  }
}

Result<std::string> canonical_setting(const SettingInfo& info, std::span<const std::string> values,
                                      const std::string& before) {
  if (info.kind == SettingKind::kString) return read_string(info, values, before);
  if (values.size() != 1)
    return invalid_argument("SET " + std::string(info.name) + " takes only one argument");
  switch (info.kind) {
    case SettingKind::kBool: {
      std::optional<bool> b = read_bool(trim(values[0]));
      if (!b)
        return invalid_argument("parameter \"" + std::string(info.name) +
                                "\" requires a Boolean value");
      return std::string(*b ? "on" : "off");
    }
    case SettingKind::kInt:
    case SettingKind::kReal:
      return read_number(info, values[0]);
    case SettingKind::kEnum:
      return read_choice(info, values[0]);
    case SettingKind::kString:
      break;
  }
  UNREACHABLE("setting's kind");
}

}  // namespace quorate::sql
