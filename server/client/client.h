// Commands that are SQL clients of a node.
#pragma once

#include <string>
#include <vector>

#include "base/status.h"

namespace quorate::server {

struct ClientFlags {
  std::vector<std::string> nodes;
  std::string config, user = "postgres", database = "postgres";
  std::string rpc, certs;  // of `debug zip`
  std::vector<std::string> commands, psql_arguments;
};

// Replaces the process with psql, if there is one.
Status run_sql(const ClientFlags& flags);

Status write_debug_zip(const ClientFlags& flags, const std::string& path);

}  // namespace quorate::server
