// Keeps hashing, compression and encryption off the reactor.
#pragma once

#include <new>
#include <optional>
#include <type_traits>

#include "base/memory.h"
#include "runtime/env.h"

namespace quorate::backup::format {

// The Status or Result of `work`, or 53200. It may use the caller's frame: a task that is
// destroyed waits for work that has begun.
template <class Work>
runtime::Task<std::invoke_result_t<Work>> blocking(runtime::Env& env, Work work) {
  std::optional<std::invoke_result_t<Work>> result;
  runtime::Task<void> running = env.disk->run_blocking([&] {
    try {
      result.emplace(work());
    } catch (const std::bad_alloc&) {
      result.emplace(out_of_memory());
    }
  });
  co_await running;
  co_return std::move(*result);
}

}  // namespace quorate::backup::format
