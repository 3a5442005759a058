// For what holds much memory without a statement's AllocationLimit (base/memory.h): caches, spare
// stacks, and writes on their way to the store. Until the system refuses memory, as under
// `ulimit -v`, or the machine's memory is nearly used up, nothing here changes a result. For any thread.
#pragma once

#include <cstddef>

#include "base/memory_claim.h"
#include "base/status.h"

namespace quorate::runtime {

// Whether the process was started under such a limit.
bool address_space_is_limited();
// What is left of it now.
size_t free_address_space();

// The system has refused memory, or has little left.
void note_memory_shortage();
// Whether it has in the last few seconds, or the reserve can't be refilled. Caches shrink meanwhile.
bool memory_is_short();

// For a library that calls malloc itself: gives up the reserve until `bytes` are free, if it can.
void make_room(size_t bytes);

// Before a transaction's writes of `held` bytes grow by `more`: claims room for the copies that
// Raft and the store make of them, which can't fail. 53200 if there is none.
Status claim_room_for_writes(MemoryClaim& claim, size_t held, size_t more);
// Before a message of another node is taken in, or the answer to a read is made: whether there is
// room for its copies.
bool has_room_for_message(size_t bytes);

}  // namespace quorate::runtime
