// What LMDB costs the calling thread. LMDB reads and writes its file itself, so only the kernel knows.
#pragma once

#include <cstdint>

namespace quorate::storage {

// How often it has waited for a mapped page to come from the disk.
uint64_t major_faults_of_thread();
uint64_t cpu_micros_of_thread();
// Zero if the kernel does not count them.
uint64_t bytes_written_by_thread();

}  // namespace quorate::storage
