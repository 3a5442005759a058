// Operator new, coroutine frames and SQL values all allocate through this file. It charges
// allocations to the current session (base/memory_account.h), and decides what happens when one
// fails or is refused:
//
//   inside an AllocationLimit   The code only computes for a statement. OutOfMemory is thrown,
//                               and the statement fails with 53200.
//   elsewhere                   The node frees its reserve piece by piece, so that Raft, storage
//                               and commits continue. Growing statements then spill or fail.
//
// A request that is too large for the reserve throws OutOfMemory anywhere. Once the reserve is used
// up, a failed allocation throws std::bad_alloc. That ends the session, or the process if it
// happens in a layer below sql/ (base/defect.h).
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <new>

#include "base/defect.h"
#include "base/stack.h"

namespace quorate {

class OutOfMemory : public std::bad_alloc, public Refusal {
 public:
  explicit OutOfMemory(Status status) : Refusal(std::move(status)) {}
  const char* what() const noexcept override { return Refusal::what(); }
};

// Returns the error 53200 without allocating memory.
Status out_of_memory();
// Returns the error 53200 for a value that exceeds an AllocationLimit.
Status value_too_large();

// Allocations below this size are not checked against an AllocationLimit.
inline constexpr size_t kLargeBlockBytes = 64u << 10;
// Of the blocks that carry a charge (base/charged_blocks.h).
inline constexpr size_t kChargedAlignment = 4096;

namespace memory_internal {
// The bytes until this thread charges a block again. It is never above kLargeBlockBytes.
inline thread_local constinit size_t until_sample = 0;
void* allocate_sample(size_t bytes);
void forget_block(const void* block);
void* allocate_slowly(size_t bytes);
void recover();
inline constinit std::atomic<bool> disturbed{false};
}  // namespace memory_internal

// Like malloc, but throws instead of returning null. Release the block with free.
inline void* allocate_uncharged(size_t bytes) {
  void* const block = bytes < kLargeBlockBytes ? std::malloc(bytes) : nullptr;
  return block != nullptr ? block : memory_internal::allocate_slowly(bytes);
}

// The same, but charged to the current session. Release the block with free_memory().
inline void* allocate_memory(size_t bytes) {
  if (bytes >= memory_internal::until_sample) [[unlikely]]
    return memory_internal::allocate_sample(bytes);
  memory_internal::until_sample -= bytes;
  void* const block = std::malloc(bytes);
  return block != nullptr ? block : memory_internal::allocate_slowly(bytes);
}

inline void free_memory(void* block) {
  if (reinterpret_cast<uintptr_t>(block) % kChargedAlignment == 0) [[unlikely]]
    memory_internal::forget_block(block);
  std::free(block);
}

// Lets allocations fail in a scope: those above `bytes`, and those that the session's account
// refuses. One of 256 kB or more may also pause the statement, as count_work() does. The code
// that opens the scope must catch the Refusal. The scope must not span a co_await.
class AllocationLimit {
 public:
  // Sets no size limit, but still makes a failed allocation throw OutOfMemory.
  static constexpr size_t kAnySize = SIZE_MAX / 2;

  explicit AllocationLimit(size_t bytes)
      : room_(running_stack().allocation_room),
        outer_(std::exchange(room_, std::min(room_, bytes))) {}
  ~AllocationLimit() { room_ = outer_; }
  AllocationLimit(const AllocationLimit&) = delete;

  // Suspends the limit, for code that is called inside one but must not be aborted halfway.
  class Lifted {
   public:
    Lifted() : room_(running_stack().allocation_room), outer_(std::exchange(room_, SIZE_MAX)) {}
    ~Lifted() { room_ = outer_; }
    Lifted(const Lifted&) = delete;

   private:
    size_t& room_;
    const size_t outer_;
  };

 private:
  size_t& room_;
  const size_t outer_;
};

// Runs `work` under an AllocationLimit. Returns its result, or the Status of a Refusal that it
// threw.
template <class Work>
auto within_limits(size_t bytes, Work work) -> decltype(work()) {
  try {
    const AllocationLimit limit(bytes);
    return work();
  } catch (const Refusal& refusal) {
    return refusal.status();
  }
}

// Address space that the process keeps for emergencies (runtime/real/memory_reserve.h).
// Thread-safe.
class MemoryReserve {
 public:
  // Makes the allocator return its free memory to the operating system.
  virtual void purge() = 0;
  // Frees one piece of the reserve. Returns false if none is left.
  virtual bool give_up_piece() = 0;
  // Tries to allocate the freed pieces again. Returns true if the reserve is complete.
  virtual bool refill() = 0;

 protected:
  ~MemoryReserve() = default;
};
// Must be called before other threads are started.
void set_memory_reserve(MemoryReserve* reserve);
// How many pieces of the reserve have been freed so far.
uint64_t reserve_uses();
// Call after each statement. Refills the reserve from the memory that a failed statement has freed.
inline void recover_memory() {
  if (memory_internal::disturbed.load(std::memory_order_relaxed)) memory_internal::recover();
}

}  // namespace quorate
