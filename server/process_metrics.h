// Gauges of what lies around a node: its disk, its memory, its certificates and its release.
#pragma once

#include "runtime/real/real_env.h"

namespace quorate::server {

// Runs on the node's executor until it is destroyed. Both arguments outlive it.
runtime::Task<void> report_process(runtime::Env* env, const runtime::RealEnvOptions* options);

}  // namespace quorate::server
