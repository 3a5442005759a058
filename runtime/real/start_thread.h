// For threads that may begin to work while the system refuses memory.
#pragma once

#include <memory>
#include <thread>

#include "base/stack.h"

namespace quorate::runtime {

// jemalloc crashes if a thread's first allocation fails. So the thread gets a block to free right
// before it (memory_reserve.cc gives all threads one arena).
template <class Body>
std::thread start_thread(Body body) {
  constexpr size_t kGiftBytes = 1u << 20;
  return std::thread([gift = std::make_unique_for_overwrite<char[]>(kGiftBytes),
                      body = std::move(body)]() mutable {
    gift.reset();
    (void)running_stack();  // allocates
    body();
  });
}

}  // namespace quorate::runtime
