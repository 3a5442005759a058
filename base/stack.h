// Prevents stack overflow in recursion whose depth depends on a client's input. There are two
// rules:
//
//   1. Parse trees, analyzed queries and plans have at most kTreeDepthMax levels. A traversal with
//      small frames, or a destructor, therefore fits into kStackMarginBytes.
//   2. Every other recursion calls check_stack() at each level.
//
// A statement that exceeds either limit fails with 54001.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/status.h"

namespace quorate {

inline constexpr size_t kTreeDepthMax = 4000;
inline constexpr size_t kStackMarginBytes = 2u << 20;

// The stack of a thread or of a fiber.
struct StackInfo {
  uintptr_t low = 0;
  size_t size = 0;
  // What remains of the current AllocationLimit (base/memory.h). It is stored with the stack, so
  // that the limit of a suspended fiber does not apply to other code on the thread.
  size_t allocation_room = SIZE_MAX;
};

namespace stack_internal {
inline constinit StackInfo none;
inline thread_local constinit StackInfo* last = &none;
StackInfo& find(uintptr_t frame);
[[noreturn]] void refuse();
[[gnu::always_inline]] inline uintptr_t frame() {
  return reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
}
}  // namespace stack_internal

// Code that maps a new stack for this thread must register it. The new stack replaces any
// registered stack at the same addresses.
void register_stack(const void* low, size_t size);

inline StackInfo& running_stack() {
  const uintptr_t frame = stack_internal::frame();
  StackInfo& last = *stack_internal::last;
  return frame - last.low < last.size ? last : stack_internal::find(frame);
}

// How many bytes of stack are left below the caller's frame.
inline size_t stack_room() { return stack_internal::frame() - running_stack().low; }

Status too_deep();

// Throws too_deep() as a Refusal (base/defect.h) when only the margin is left.
inline void check_stack() {
  if (stack_room() < kStackMarginBytes) [[unlikely]]
    stack_internal::refuse();
}

}  // namespace quorate
