// The settings that hold for the whole cluster. ALTER SYSTEM changes them, and no session has a
// value of its own.
#pragma once

#include "sql/settings/settings.h"
#include "txn/history/history_settings.h"

namespace quorate::sql {

// By the canonical name. Null for any other setting.
txn::HistorySettings::Field cluster_setting_field(std::string_view name);
// The roles and the modes of the running transaction, which have no default of the cluster either.
inline bool outlasts_reset_all(std::string_view name) {
  return name.starts_with("transaction_") || name == "role" || name == "session_authorization" ||
         name == "seed";
}
// Whether a value of ALTER SYSTEM is applied. Those that only size PostgreSQL's own machinery are not.
inline bool follows_alter_system(const SettingInfo& info) {
  return info.context == SettingContext::kUser ||
         (info.context == SettingContext::kSighup && !info.description.empty());
}
// What max_slot_wal_keep_size allows, by the values of ALTER SYSTEM. None: there is no limit.
std::optional<uint64_t> slot_keep_bytes(const SettingValues& system);
// The seconds that `values` mean for such a setting. 22023.
Result<uint32_t> parse_cluster_setting(std::string_view name, std::span<const std::string> values);
// Settings::show(), with the cluster's settings as the node last read them.
Result<Settings::Shown> show_setting(const Settings& settings, const txn::Client& client,
                                     std::string_view name);

}  // namespace quorate::sql
