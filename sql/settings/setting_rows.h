// Short forms for the rows of the two tables of settings.
#pragma once

#include <limits>

#include "sql/settings/settings.h"

namespace quorate::sql::setting_rows {

inline constexpr double kIntMax = 2147483647;
inline constexpr double kRealMax = std::numeric_limits<double>::max();
inline constexpr const char* kNoNames = "|\"\"";  // for only(): both forms of an empty list
inline constexpr auto kBool = SettingKind::kBool;
inline constexpr auto kInt = SettingKind::kInt;
inline constexpr auto kReal = SettingKind::kReal;
inline constexpr auto kEnum = SettingKind::kEnum;
inline constexpr auto kString = SettingKind::kString;
inline constexpr auto kMs = SettingUnit::kMilliseconds;
inline constexpr auto kKb = SettingUnit::kKilobytes;
inline constexpr auto kBlocks = SettingUnit::kBlocks;
inline constexpr auto kInternal = SettingContext::kInternal;
inline constexpr auto kPostmaster = SettingContext::kPostmaster;
inline constexpr auto kSighup = SettingContext::kSighup;
inline constexpr auto kBackend = SettingContext::kBackend;
inline constexpr auto kSeconds = SettingUnit::kSeconds;

constexpr SettingInfo boolean(std::string_view name, std::string_view initial,
                              std::string_view text = "") {
  return {.name = name, .kind = kBool, .initial = initial, .description = text};
}
constexpr SettingInfo integer(std::string_view name, std::string_view initial, double min,
                              double max, SettingUnit unit = SettingUnit::kNone,
                              std::string_view text = "") {
  return {.name = name,
          .kind = kInt,
          .initial = initial,
          .min = min,
          .max = max,
          .unit = unit,
          .description = text};
}
constexpr SettingInfo real(std::string_view name, std::string_view initial, double min, double max,
                           std::string_view text = "") {
  return {
      .name = name, .kind = kReal, .initial = initial, .min = min, .max = max, .description = text};
}
constexpr SettingInfo choice(std::string_view name, std::string_view initial,
                             std::string_view choices, std::string_view text = "") {
  return {.name = name, .kind = kEnum, .initial = initial, .choices = choices, .description = text};
}
constexpr SettingInfo text(std::string_view name, std::string_view initial,
                           std::string_view description = "") {
  return {.name = name, .kind = kString, .initial = initial, .description = description};
}
constexpr SettingInfo fixed(SettingInfo s, SettingContext context) {
  s.context = context;
  return s;
}
constexpr SettingInfo only(const char* values, SettingInfo s) {
  s.only = values;
  return s;
}
constexpr SettingInfo bare(SettingInfo s) {
  s.bare = true;
  return s;
}
constexpr SettingInfo reported(SettingInfo s) {
  s.reported = true;
  return s;
}
constexpr SettingInfo planned(SettingInfo s) {
  s.in_plans = true;
  return s;
}
constexpr SettingInfo unlisted(SettingInfo s) {
  s.listed = false;
  return s;
}
constexpr SettingInfo in_ms(SettingInfo s) {
  s.unit = kMs;
  return s;
}

}  // namespace quorate::sql::setting_rows
