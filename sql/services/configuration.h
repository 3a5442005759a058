// Settings as pg_settings shows them, and changes of the cluster's defaults.
#pragma once

#include "sql/services/services.h"

namespace quorate::sql {

// Stores the change, then tells the nodes that answer within a second.
runtime::Task<Status> change_system_settings(SessionServices* services,
                                             const ServerDefaults::Change* change);

std::vector<SettingRow> list_settings(const SessionContext& session);
std::vector<SystemSettingRow> list_system_settings(const SessionContext& session);

}  // namespace quorate::sql
