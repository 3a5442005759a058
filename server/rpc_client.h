// Talks to nodes on their RPC ports without being one.
#pragma once

#include <functional>

#include "runtime/rpc.h"

namespace quorate::server {

using RpcClientWork = std::function<runtime::Task<Status>(runtime::Env*, runtime::Rpc*)>;

// Runs the work in an environment of its own. `certs` is the directory of --certs, or empty.
Status run_as_rpc_client(const std::string& certs, const RpcClientWork& work);

}  // namespace quorate::server
