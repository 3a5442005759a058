// Values of settings: how they are read, checked and shown (PostgreSQL's guc.c, in words).
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include "sql/catalog/released_values.h"
#include "sql/plan/rules.h"
#include "sql/settings/settings.h"
#include "values/functions/text/quote.h"
#include "values/types/scalar_io.h"
#include "values/types/text/collation.h"
#include "values/types/text/text_encoding.h"
#include "values/types/time/interval.h"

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
  if (std::isinf(v)) return v > 0 ? "Infinity" : "-Infinity";
  return info.kind == SettingKind::kInt ? fmt::format("{}", v + 0.0) : fmt::format("{:g}", v);
}

// Removes a number from the front of `text`. As in C, an integer may be octal or hexadecimal.
std::optional<double> take_number(const SettingInfo& info, std::string_view* text,
                                  SettingInput input) {
  double v = 0;
  if (input == SettingInput::kCatalog) {
    if (text->starts_with('+')) text->remove_prefix(1);
    const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), v);
    text->remove_prefix(static_cast<size_t>(end - text->data()));
    return error == std::errc() && std::isfinite(v) ? std::optional(v) : std::nullopt;
  }
  const std::string digits(*text);
  char* end = nullptr;
  errno = 0;
  if (info.kind == SettingKind::kInt) v = static_cast<double>(std::strtol(digits.c_str(), &end, 0));
  if (end == nullptr || *end == '.' || *end == 'e' || *end == 'E' || errno == ERANGE) {
    errno = 0;
    v = std::strtod(digits.c_str(), &end);
  }
  if (end == digits.c_str() || errno == ERANGE || std::isnan(v)) return std::nullopt;
  text->remove_prefix(static_cast<size_t>(end - digits.c_str()));
  return v;
}

// A fraction of a unit is rounded to a whole number of the next smaller unit.
std::optional<double> convert_to_base_unit(const SettingInfo& info, double v, std::string_view unit,
                                           SettingInput input) {
  const std::span<const UnitName> units = units_of(info.unit);
  const auto found = std::ranges::find(units, unit, &UnitName::name);
  if (found == units.end()) return std::nullopt;
  v = v * found->size / unit_size(info.unit);
  if (found + 1 == units.end() || input == SettingInput::kCatalog) return v;
  const double step = found[1].size / unit_size(info.unit);
  return std::rint(v / step) * step;
}

std::string with_largest_unit(const SettingInfo& info, double v) {
  const std::span<const UnitName> units = units_of(info.unit);
  for (const UnitName& u : v > 0 && !info.bare ? units : std::span<const UnitName>()) {
    const double amount = v * unit_size(info.unit) / u.size;
    const double tolerance = info.kind == SettingKind::kReal ? 1e-8 : 0;
    if (std::abs(std::rint(amount) / amount - 1) <= tolerance || &u == &units.back())
      return plain(info, amount) + std::string(u.name);
  }
  return plain(info, v);
}

Result<std::string> read_number(const SettingInfo& info, std::string_view given,
                                SettingInput input) {
  std::string_view text = trim(given);
  std::optional<double> v = take_number(info, &text, input);
  if (!v) return invalid_value(info, given);
  if (!text.empty()) v = convert_to_base_unit(info, *v, trim(text), input);
  if (!v && info.unit == SettingUnit::kNone) return invalid_value(info, given);
  if (!v)
    return invalid_value(info, given)
        .with_hint(is_memory_unit(info.unit)
                       ? R"(Valid units for this parameter are "B", "kB", "MB", "GB", and "TB".)"
                       : R"(Valid units for this parameter are "us", "ms", "s", "min", "h", )"
                         R"(and "d".)");
  if (info.kind == SettingKind::kInt) v = std::rint(*v);
  if (info.kind == SettingKind::kInt && (*v > INT32_MAX || *v < INT32_MIN))
    return invalid_value(info, given).with_hint("Value exceeds integer range.");
  if (*v < info.min || *v > info.max) {
    std::string_view base = base_unit(info.unit);
    return invalid_argument(plain(info, *v) + (base.empty() ? "" : " ") + std::string(base) +
                            " is outside the valid range for parameter \"" +
                            std::string(info.name) + "\" (" + plain(info, info.min) + " .. " +
                            plain(info, info.max) + ")");
  }
  return with_largest_unit(info, *v);
}

Result<std::string> read_choice(const SettingInfo& info, std::string_view given) {
  const std::vector<std::string> choices = choices_of(info);
  const bool is_level = info.choices.starts_with("debug5");
  std::string v = lower(given);
  // These spellings are accepted, but are not listed among the choices.
  if (v == "true" || v == "yes" || v == "1") v = "on";
  if (v == "false" || v == "no" || v == "0") v = "off";
  if (v == "on" && info.name == "wal_compression") v = "pglz";
  if (v == "debug" && is_level) v = "debug2";
  if (v == "info" && is_level) return v;
  for (const std::string& c : choices)
    if (lower(c) == v) return c;
  return invalid_value(info, given)
      .with_hint(fmt::format("Available values: {}.", fmt::join(choices, ", ")));
}

// The parts that a DateStyle names.
struct DateStyleParts {
  std::optional<DateStyle> style;
  std::optional<DateOrder> order;
};

// The error's message is the detail for the client.
Result<DateStyleParts> date_style_parts(std::string_view text, const DateStyleParts& by_default) {
  const auto words = split_identifiers(text);
  if (!words) return invalid_argument("List syntax is invalid.");
  DateStyleParts named, implied;
  bool conflict = false;
  const auto put = [&conflict](auto& slot, auto v) {
    conflict |= slot.has_value() && *slot != v;
    slot = v;
  };
  for (const std::string& written : *words) {
    const std::string word = lower(written);
    if (word == "iso") {
      put(named.style, DateStyle::kIso);
    } else if (word == "sql") {
      put(named.style, DateStyle::kSql);
    } else if (word.starts_with("postgres")) {
      put(named.style, DateStyle::kPostgres);
    } else if (word == "german") {
      put(named.style, DateStyle::kGerman);
      implied.order = DateOrder::kDmy;
    } else if (word == "ymd") {
      put(named.order, DateOrder::kYmd);
    } else if (word == "dmy" || word.starts_with("euro")) {
      put(named.order, DateOrder::kDmy);
    } else if (word == "mdy" || word == "us" || word.starts_with("noneuro")) {
      put(named.order, DateOrder::kMdy);
    } else if (word == "default") {
      implied = by_default;
    } else {
      return invalid_argument("Unrecognized key word: \"" + written + "\".");
    }
  }
  if (conflict) return invalid_argument("Conflicting \"datestyle\" specifications.");
  return DateStyleParts{named.style ? named.style : implied.style,
                        named.order ? named.order : implied.order};
}

Result<std::string> read_date_style(const SettingInfo& info, std::string_view given,
                                    const SettingReading& reading) {
  DateStyle style = DateStyle::kIso;
  DateOrder order = DateOrder::kMdy;
  parse_date_style(reading.reset, &style, &order);
  const Result<DateStyleParts> parts = date_style_parts(given, {style, order});
  if (!parts.ok()) return invalid_value(info, given).with_detail(parts.status().message());
  parse_date_style(reading.current, &style, &order);
  static constexpr std::string_view kStyles[] = {"ISO", "Postgres", "SQL", "German"};
  static constexpr std::string_view kOrders[] = {"MDY", "DMY", "YMD"};
  return fmt::format("{}, {}", kStyles[static_cast<size_t>(parts->style.value_or(style))],
                     kOrders[static_cast<size_t>(parts->order.value_or(order))]);
}

// As in PostgreSQL 15, it has the length of a name and only printable ASCII characters.
std::string read_application_name(std::string_view given) {
  const Datum truncated = name_input(given);
  std::string name(truncated.as_bytes());
  std::ranges::replace_if(name, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  return name;
}

Result<std::string> read_encoding(const SettingInfo& info, std::string_view given) {
  const Encoding* encoding = find_encoding(given);
  if (encoding == nullptr) return invalid_value(info, given);
  // Old versions of JDBC ask for this spelling, and expect it back.
  if (given == "UNICODE") return std::string(given);
  RETURN_IF_ERROR(check_convertible(*encoding));
  return std::string(encoding->name);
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
  if (zone == nullptr) return invalid_value(info, given);
  return zone->name();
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
                                const SettingReading& reading) {
  const std::string given = fmt::format("{}", fmt::join(values, ", "));
  if (is_name_list_setting(info.name)) {
    if (info.name == "search_path" && !split_identifiers(given))
      return invalid_value(info, given).with_detail("List syntax is invalid.");
    return given;
  }
  if (info.name.starts_with("plpgsql.extra_")) return read_extra_checks(info, given);
  if (info.name == "quorate.disabled_rules") return read_disabled_rules(info, given);
  if (info.name == "DateStyle") return read_date_style(info, given, reading);
  if (info.name == "restrict_nonsystem_relation_kind") return read_relation_kinds(info, given);
  if (values.size() > 1)
    return invalid_argument("SET " + std::string(info.name) + " takes only one argument");
  if (info.name == "application_name") return read_application_name(given);
  if (info.name == "client_encoding") return read_encoding(info, given);
  if (info.name == "TimeZone") return read_time_zone(info, given);
  if (info.name.starts_with("lc_") && reading.input != SettingInput::kCatalog && !given.empty() &&
      !is_known_libc_locale(given))
    return invalid_value(info, given);
  if (info.name == "quorate.traceparent" && !given.empty() && !TraceParent::parse(given))
    return std::move(invalid_value(info, given))
        .with_detail(
            "Expected 00-TRACE_ID-PARENT_ID-FLAGS with 32, 16 and 2 lowercase hex digits.");
  if (info.name != "role" && info.name != "session_authorization") return given;
  if (info.name == "role" && reading.input == SettingInput::kCatalog && lower(given) == "none")
    return std::string("none");
  const Datum role = name_input(given);
  return std::string(role.as_bytes());
}

}  // namespace

void parse_date_style(std::string_view canonical, DateStyle* style, DateOrder* order) {
  const Result<DateStyleParts> parts = date_style_parts(canonical, {});
  if (!parts.ok()) return;
  *style = parts->style.value_or(*style);
  *order = parts->order.value_or(*order);
}

std::string_view base_unit(SettingUnit unit) { return kBaseUnits[static_cast<size_t>(unit)].name; }

std::string in_base_unit(const SettingInfo& info, std::string_view canonical) {
  if (info.unit == SettingUnit::kNone) return std::string(canonical);
  SettingInfo bare = info;
  bare.bare = true;
  const Result<std::string> number = read_number(bare, canonical, SettingInput::kCatalog);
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
                                      const SettingReading& reading) {
  std::string respelled;
  if (reading.input == SettingInput::kCatalog && values.size() == 1) {
    respelled = respelled_setting(info.name, values[0]);
    values = {&respelled, 1};
  }
  if (info.kind == SettingKind::kString) return read_string(info, values, reading);
  if (values.size() != 1)
    return invalid_argument("SET " + std::string(info.name) + " takes only one argument");
  switch (info.kind) {
    case SettingKind::kBool: {
      const bool is_stored = reading.input == SettingInput::kCatalog;
      const std::optional<bool> b = read_bool(is_stored ? trim(values[0]) : values[0]);
      if (!b)
        return invalid_argument("parameter \"" + std::string(info.name) +
                                "\" requires a Boolean value");
      return std::string(*b ? "on" : "off");
    }
    case SettingKind::kInt:
    case SettingKind::kReal:
      return read_number(info, values[0], reading.input);
    case SettingKind::kEnum:
      return read_choice(info, values[0]);
    case SettingKind::kString:
      break;
  }
  UNREACHABLE("setting's kind");
}

}  // namespace quorate::sql
