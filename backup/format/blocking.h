// Keeps hashing, compression and encryption off the reactor.
#pragma once

#include <exception>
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
  std::exception_ptr defect;
  runtime::Task<void> running = env.disk->run_computing([&] {
    try {
      result.emplace(work());
    } catch (const std::bad_alloc&) {
      result.emplace(out_of_memory());
    } catch (...) {
      defect = std::current_exception();
    }
  });
  co_await running;
  if (defect != nullptr) std::rethrow_exception(defect);
  co_return std::move(*result);
}

}  // namespace quorate::backup::format
