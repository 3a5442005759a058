// How much memory this process may count on.
#pragma once

#include <cstdint>

namespace quorate::runtime {

// Bytes: the machine's, or what the process's cgroup or ulimit allows where that is less.
uint64_t machine_memory();

}  // namespace quorate::runtime
