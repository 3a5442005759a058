#include "sql/settings/cluster_settings.h"

#include <algorithm>

#include "txn/transaction.h"

namespace quorate::sql {
namespace {

const SettingInfo& cluster_setting_info(std::string_view name) {
  return *std::ranges::find(all_settings(), name, &SettingInfo::name);
}

}  // namespace

txn::HistorySettings::Field cluster_setting_field(std::string_view name) {
  if (name == "quorate.history") return &txn::HistorySettings::history;
  if (name == "quorate.max_protection") return &txn::HistorySettings::max_protection;
  return nullptr;
}

Result<uint32_t> parse_cluster_setting(std::string_view name, std::span<const std::string> values) {
  SettingInfo info = cluster_setting_info(name);
  info.bare = true;
  ASSIGN_OR_RETURN(const std::string seconds, canonical_setting(info, values));
  return static_cast<uint32_t>(std::stoul(seconds));
}

std::optional<uint64_t> slot_keep_bytes(const SettingValues& system) {
  const auto stored = system.find("max_slot_wal_keep_size");
  if (stored == system.end()) return std::nullopt;
  SettingInfo info = cluster_setting_info(stored->first);
  info.bare = true;
  const Result<std::string> megabytes = canonical_setting(info, {&stored->second, 1});
  if (!megabytes.ok() || megabytes->starts_with('-')) return std::nullopt;
  return uint64_t{std::stoul(*megabytes)} << 20;
}

Result<Settings::Shown> show_setting(const Settings& settings, const txn::Client& client,
                                     std::string_view name) {
  ASSIGN_OR_RETURN(Settings::Shown shown, settings.show(name));
  const txn::HistorySettings::Field field = cluster_setting_field(shown.name);
  const uint32_t seconds = field == nullptr ? 0 : client.history_settings->get().*field;
  if (seconds == 0) return shown;
  shown.value = std::to_string(seconds);
  // Outside of this release's bounds it stays a plain number.
  const auto with_unit = canonical_setting(cluster_setting_info(shown.name), {&shown.value, 1});
  if (with_unit.ok()) shown.value = *with_unit;
  return shown;
}

}  // namespace quorate::sql
