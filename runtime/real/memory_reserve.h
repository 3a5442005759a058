// What a process that runs nodes does first, so that base/memory.h and base/stack.h hold under any
// ulimit.
#pragma once

namespace quorate::runtime {

// Holds back 64 MiB of address space, which cost no memory until they are given up and used.
void keep_memory_reserve();
// Makes the allocator return its free pages to the system.
void purge_allocator();
// Threads that start from now on have at least 8 MiB of stack.
void ensure_thread_stacks();

}  // namespace quorate::runtime
