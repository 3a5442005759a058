// The settings that a PostgreSQL server gives to all its databases. No dump has them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/status.h"

namespace quorate::server {

struct ServerSetting {
  std::string name;
  std::optional<std::string> value;  // none: the connection's own setting hides it
};

// Those that change the results of statements, as they apply in the database of the URL. A setting
// of that database itself is left out, since its dump has it.
Result<std::vector<ServerSetting>> read_server_settings(const std::string& url);

}  // namespace quorate::server
