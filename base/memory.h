// What happens when memory can't be had. Operator new, coroutine frames and values all come here.
//
//   inside an AllocationLimit   code that only computes for a statement: OutOfMemory is thrown, and
//                               the statement ends with 53200
//   elsewhere                   the node's reserve is given up piece by piece, so that Raft, storage
//                               and commits go on; growing statements notice that and spill or end
//
// A request too large for the reserve throws OutOfMemory anywhere. With the reserve used up it is
// std::bad_alloc, which ends a session, or below sql/ the process (base/defect.h).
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

// 53200, without allocating.
Status out_of_memory();
// 53200 for a value beyond an AllocationLimit.
Status value_too_large();

// Smaller blocks are not held against a limit.
inline constexpr size_t kLargeBlockBytes = 64u << 10;

namespace memory_internal {
void* allocate_slowly(size_t bytes);
void recover();
inline constinit std::atomic<bool> disturbed{false};
}  // namespace memory_internal

// As malloc, but never null. Given back by free.
inline void* allocate_memory(size_t bytes) {
  void* const block = bytes < kLargeBlockBytes ? std::malloc(bytes) : nullptr;
  return block != nullptr ? block : memory_internal::allocate_slowly(bytes);
}

// While it lives, no block may be larger than `bytes` less the large values that were made since
// and still live. Whoever opens one catches the Refusal. Never kept across a co_await.
class AllocationLimit {
 public:
  // Only lets allocations fail.
  static constexpr size_t kAnySize = SIZE_MAX / 2;

  explicit AllocationLimit(size_t bytes)
      : room_(running_stack().allocation_room),
        outer_(std::exchange(room_, std::min(room_, bytes))) {}
  ~AllocationLimit() { room_ = outer_; }
  AllocationLimit(const AllocationLimit&) = delete;

  // A large value has been made, or has gone.
  static void take(size_t bytes);
  static void give_back(size_t bytes);

  // For code that is called inside a limit and does more than compute.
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

// The Status or Result of `work` under that limit, or the Refusal that it has thrown.
template <class Work>
auto within_limits(size_t bytes, Work work) -> decltype(work()) {
  try {
    const AllocationLimit limit(bytes);
    return work();
  } catch (const Refusal& refusal) {
    return refusal.status();
  }
}

// Address space that the process holds back (runtime/real/memory_reserve.h). For any thread.
class MemoryReserve {
 public:
  // Makes the allocator give what is free back to the system.
  virtual void purge() = 0;
  // False if none is left.
  virtual bool give_up_piece() = 0;
  // True if it is whole again.
  virtual bool refill() = 0;

 protected:
  ~MemoryReserve() = default;
};
// Before there are other threads.
void set_memory_reserve(MemoryReserve* reserve);
// How many pieces have been given up so far.
uint64_t reserve_uses();
// Called when a statement has ended: what a failed one has freed refills the reserve.
inline void recover_memory() {
  if (memory_internal::disturbed.load(std::memory_order_relaxed)) memory_internal::recover();
}

}  // namespace quorate
