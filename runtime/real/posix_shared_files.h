// SharedFiles in the host's file system, with threads of their own.
#pragma once

#include "runtime/env.h"
#include "runtime/shared_files.h"

namespace quorate::runtime {

// `env` is a RealEnv's. Never makes `root`: it may be on a volume that is not mounted.
// The destructor waits for system calls that are under way.
std::unique_ptr<SharedFiles> open_shared_files(Env& env, std::string root);

}  // namespace quorate::runtime
