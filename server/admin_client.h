// The client's side of the commands of node/admin.h.
#pragma once

#include "node/admin.h"

namespace quorate::server {

// Asks the node at `address` until the command is done or `timeout` is over. Prints progress to
// standard error and the result to standard output.
runtime::Task<Status> run_admin(runtime::Env* env, runtime::Rpc* rpc, std::string address,
                                node::AdminRequest request, runtime::Duration timeout);
// Prints the plan. For kRecover it then applies that, and verifies all databases.
runtime::Task<Status> run_recovery(runtime::Env* env, runtime::Rpc* rpc, std::string address,
                                   node::AdminRequest request, runtime::Duration timeout);

}  // namespace quorate::server
