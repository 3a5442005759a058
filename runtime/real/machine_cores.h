// How many processors this process may count on, and how idle they are.
#pragma once

#include <cstdint>
#include <vector>

namespace quorate::runtime {

// Those of its affinity mask, or the whole ones of its cgroup's quota where that is less. At least 1.
uint32_t machine_cores();
// The processors of the calling thread's affinity mask.
std::vector<int> allowed_cpus();
// Seconds that the processors of the mask have been idle since boot, together. 0: not known.
double idle_core_seconds();

}  // namespace quorate::runtime
