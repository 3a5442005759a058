// A MemoryClaim reserves address space for work that has been admitted and must not fail any more,
// such as the copies that Raft and the store make of a write. It costs no memory until it is used.
//
// When an allocation outside an AllocationLimit (base/memory.h) fails, it uses the space of all
// claims first, and then the node's reserve. Large allocations inside an AllocationLimit fail
// unless memory_is_to_spare(). Claims may be made on any thread.
#pragma once

#include <cstddef>

#include "base/status.h"

namespace quorate {

class MemoryClaim {
 public:
  MemoryClaim() = default;
  ~MemoryClaim() { release(); }
  MemoryClaim(const MemoryClaim&) = delete;

  // Grows the claim to `bytes`. If there is no room beside the other claims, it fails with 53200
  // and leaves the claim unchanged.
  Status raise_to(size_t bytes);
  // Ends the claim. Some work outlives its claim, so the space of the largest released claim stays
  // reserved until age_released() has been called twice.
  void release() {
    if (bytes_ != 0) give_back();
  }
  static void age_released();

 private:
  void give_back();

  size_t bytes_ = 0;
};

// Returns false while the claims or the reserve have been used and cannot be refilled. Any free
// memory is then needed to refill them.
bool memory_is_to_spare();

namespace memory_internal {
// Like malloc, but after a failure it purges the allocator's free memory and tries once more.
void* try_to_allocate(size_t bytes);
// Frees about `bytes` of the claimed space. Returns false if none is left.
bool draw_on_claims(size_t bytes);
// Tries to allocate the claimed space again. Returns true if all active claims are covered.
bool refill_claims();
}  // namespace memory_internal

}  // namespace quorate
