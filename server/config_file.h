// The configuration file: TOML whose keys are the names of flags.
#pragma once

#include <string>
#include <vector>

#include "base/status.h"

namespace quorate::server {

struct ConfigEntry {
  std::string key;
  std::vector<std::string> values;  // as they would be written on the command line
  bool is_boolean = false, is_array = false;
  std::string place;  // FILE:LINE
};

Result<std::vector<ConfigEntry>> read_config_file(const std::string& path);

// The one of `known`, which is not empty, with the least edit distance to `key`.
std::string nearest_key(const std::string& key, const std::vector<std::string>& known);

// A warning for each variable in `environment`, a list like `environ`, whose name is almost one of
// `known`. Other unknown names are no mistake: Kubernetes sets QUORATE_PORT and more for a service.
std::vector<std::string> misspelt_variables(const char* const* environment,
                                            const std::vector<std::string>& known);

}  // namespace quorate::server
