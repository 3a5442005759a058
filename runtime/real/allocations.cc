#include "runtime/real/allocations.h"

#include <new>

#include "base/memory.h"

namespace quorate::runtime {
namespace {
thread_local uint64_t allocations = 0;
}
uint64_t allocations_of_thread() { return allocations; }
}  // namespace quorate::runtime

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
// jemalloc has an array form of its own, which would not come here.
void* operator new(size_t bytes) {
  ++quorate::runtime::allocations;
  return quorate::allocate_memory(bytes == 0 ? 1 : bytes);
}
void* operator new[](size_t bytes) { return operator new(bytes); }
void operator delete[](void* memory) noexcept { quorate::free_memory(memory); }
void operator delete[](void* memory, size_t) noexcept { quorate::free_memory(memory); }
void operator delete(void* memory) noexcept { quorate::free_memory(memory); }
void operator delete(void* memory, size_t) noexcept { quorate::free_memory(memory); }
#endif
