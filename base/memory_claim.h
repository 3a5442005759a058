// Address space that is held back for work that has been admitted and can't fail any more, such as
// the copies that Raft and the store make of a write. It costs no memory until it is used.
//
// Allocations outside an AllocationLimit (base/memory.h) draw on all claims before the node's
// reserve. Large ones inside one fail unless memory_is_to_spare(). For any thread.
#pragma once

#include <cstddef>

#include "base/status.h"

namespace quorate {

class MemoryClaim {
 public:
  MemoryClaim() = default;
  ~MemoryClaim() { release(); }
  MemoryClaim(const MemoryClaim&) = delete;

  // 53200 unless there is room for this and all other claims. It then stays as it was.
  Status raise_to(size_t bytes);
  // Some work outlives its claim, so the largest ones stay until they have aged twice.
  void release() {
    if (bytes_ != 0) give_back();
  }
  static void age_released();

 private:
  void give_back();

  size_t bytes_ = 0;
};

// False while the claims or the reserve have been drawn on and can't be made whole. What is free
// then is theirs.
bool memory_is_to_spare();

namespace memory_internal {
// As malloc, and once more after the allocator has given back what is free.
void* try_to_allocate(size_t bytes);
// Frees about so much of what is claimed. False if nothing is left.
bool draw_on_claims(size_t bytes);
// True if the claims are whole.
bool refill_claims();
}  // namespace memory_internal

}  // namespace quorate
