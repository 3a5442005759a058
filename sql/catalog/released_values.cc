#include "sql/catalog/released_values.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "values/types/time/date_time_fields.h"
#include "values/types/time/time_zone.h"
#include "values/types/time/zone_text.h"

namespace quorate::sql {
namespace {

// Enumerated settings that have the choices "on" and "off".
constexpr std::string_view kSettingsLikeBooleans[] = {"backslash_quote",      "compute_query_id",
                                                      "constraint_exclusion", "force_parallel_mode",
                                                      "synchronous_commit",   "wal_compression"};

// Such as "t" or "of".
std::string completed_boolean(const std::string& stored) {
  const std::string word = ascii_lower(stored);
  for (const std::string_view whole : {"true", "false", "yes", "no", "off"})
    if (!word.empty() && word != "o" && word != whole && whole.starts_with(word))
      return std::string(whole);
  return stored;
}

// Such as "MSK".
std::string zone_for_abbreviation(const std::string& stored) {
  if (find_time_zone(stored) != nullptr) return stored;
  const std::optional<ZoneText> abbreviation = ZoneText::find_abbreviation(stored);
  if (!abbreviation) return stored;
  return abbreviation->fixed() ? fixed_time_zone(*abbreviation->fixed())->name()
                               : abbreviation->zone()->name();
}

// An interval may name each unit only once. So "2 quarter" becomes a fraction of a decade, and not a
// number of months or years, which it is more likely to have too.
std::string interval_without_quarters(const std::string& stored) {
  constexpr double kQuartersOfDecade = 40;
  const std::string text = ascii_lower(stored);
  for (const std::string_view unit : {"quarter", "qtr"}) {
    const size_t at = text.find(unit);
    if (at == std::string::npos || at == 0) continue;
    const size_t last_digit = text.find_last_not_of(' ', at - 1);
    const size_t begin = text.find_last_not_of("0123456789.", last_digit) + 1;
    const double quarters = std::strtod(text.c_str() + begin, nullptr);
    return fmt::format("{}{:f} decade{}", text.substr(0, begin), quarters / kQuartersOfDecade,
                       text.substr(at + unit.size()));
  }
  return stored;
}

}  // namespace

std::string respelled_setting(std::string_view setting, const std::string& stored) {
  if (setting == "TimeZone") return zone_for_abbreviation(stored);
  if (setting == "default_tablespace" && ascii_lower(stored) == "pg_default") return "pg_default";
  return std::ranges::count(kSettingsLikeBooleans, setting) > 0 ? completed_boolean(stored)
                                                                : stored;
}

std::string respelled_literal(Oid type, const std::string& stored) {
  if (type == oid::kTid && stored.empty()) return "(0,0)";
  return type == oid::kInterval ? interval_without_quarters(stored) : stored;
}

}  // namespace quorate::sql
