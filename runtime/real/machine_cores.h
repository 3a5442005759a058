// How many processors this process may count on.
#pragma once

#include <cstdint>
#include <vector>

namespace quorate::runtime {

// Those of its affinity mask, or the whole ones of its cgroup's quota where that is less. At least 1.
uint32_t machine_cores();
// The processors of the calling thread's affinity mask.
std::vector<int> allowed_cpus();

}  // namespace quorate::runtime
