// Workloads of SQL, spoken over streams by clients on a machine of their own.
#pragma once

#include <span>

#include "check/workload.h"

namespace quorate::check {

// Each makes a SqlWorkload.
std::span<const WorkloadKind> sql_workload_kinds();

}  // namespace quorate::check
