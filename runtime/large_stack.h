// For recursion in a library, which nothing can check: a stack that fits the input.
#pragma once

#include <cstddef>
#include <functional>

namespace quorate::runtime {

// Runs `work`, which must not wait, with at least `bytes` of stack: in place if that much is left.
// Throws what it throws, and OutOfMemory (base/memory.h) if there is no such stack.
void run_with_stack(size_t bytes, const std::function<void()>& work);

}  // namespace quorate::runtime
