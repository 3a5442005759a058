// For what holds much memory without a statement's AllocationLimit (base/memory.h): caches, spare
// stacks, and writes on their way to the store. Until the system refuses memory, as under
// `ulimit -v`, nothing here changes a result. For any thread.
#pragma once

#include <cstddef>

#include "base/status.h"

namespace quorate::runtime {

// Whether the process was started under such a limit.
bool address_space_is_limited();

// The system has refused memory.
void note_memory_shortage();
// Whether it has in the last few seconds, or the reserve can't be refilled. Caches shrink meanwhile.
bool memory_is_short();

// For a library that calls malloc itself: gives up the reserve until `bytes` are free, if it can.
void make_room(size_t bytes);

// Before writes of `held` bytes grow by `more`: 53200 unless there is room for the copies that the
// log and the store make of them. Those can't fail, and would use up the reserve.
Status check_room_for_writes(size_t held, size_t more);

}  // namespace quorate::runtime
