// How many processors this process may count on.
#pragma once

#include <cstdint>
#include <vector>

namespace quorate::runtime {

// Those of its affinity mask, or the whole ones of its cgroup's quota where that is less. At least 1.
uint32_t machine_cores();
// The processors of the calling thread's affinity mask.
std::vector<int> allowed_cpus();
// For how long these processors have had nothing to run, in all. Zero if the system does not tell.
double idle_seconds(const std::vector<int>& cpus);

}  // namespace quorate::runtime
