// For work that takes no token, and that may be dropped at any of its waits.
#pragma once

#include <optional>

#include "runtime/sync.h"

namespace quorate::runtime {

// The task's result, or the token's reason. Then the task is destroyed where it waits.
// T is a Status or a Result.
template <class T>
Task<T> until_cancelled(Executor& executor, Task<T> task, CancelToken token) {
  struct Run {
    static Task<void> to_end(Task<T> task, std::optional<T>* result, Event* done) {
      T value = co_await task;
      result->emplace(std::move(value));
      done->set();
    }
  };
  CO_RETURN_IF_ERROR(token.status());
  std::optional<T> result;
  Event done(executor);
  TaskScope scope(executor);
  scope.spawn_now(Run::to_end(std::move(task), &result, &done));
  CO_RETURN_IF_ERROR(co_await done.wait(token));
  co_return std::move(*result);
}

}  // namespace quorate::runtime
