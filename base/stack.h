// Recursion whose depth a client decides. Two rules keep it inside its stack:
//
//   1. Parse trees, analyzed queries and plans have at most kTreeDepthMax levels. So a walk with
//      small frames, or a destructor, fits into kStackMarginBytes.
//   2. Every other recursion calls check_stack() at each level.
//
// Both end in 54001.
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
  // See base/memory.h. It is kept here so that it is set aside with a fiber that waits.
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

// Whoever maps a stack for this thread tells of it. It replaces those that were at its addresses.
void register_stack(const void* low, size_t size);

inline StackInfo& running_stack() {
  const uintptr_t frame = stack_internal::frame();
  StackInfo& last = *stack_internal::last;
  return frame - last.low < last.size ? last : stack_internal::find(frame);
}

// Bytes below the caller's frame.
inline size_t stack_room() { return stack_internal::frame() - running_stack().low; }

Status too_deep();

// Throws too_deep() as a Refusal (base/defect.h) when only the margin is left.
inline void check_stack() {
  if (stack_room() < kStackMarginBytes) [[unlikely]]
    stack_internal::refuse();
}

}  // namespace quorate
