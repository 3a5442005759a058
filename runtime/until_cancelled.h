// For work that takes no token, as on another thread.
#pragma once

#include "runtime/sync.h"

namespace quorate::runtime {

// The task's result, or the token's reason. Then the task is destroyed where it waits.
inline Task<Status> until_cancelled(Executor& executor, Task<Status> task, CancelToken token) {
  struct Run {
    static Task<void> to_end(Task<Status> task, Status* result, Event* done) {
      *result = co_await task;
      done->set();
    }
  };
  Status result;
  Event done(executor);
  TaskScope scope(executor);
  scope.spawn_now(Run::to_end(std::move(task), &result, &done));
  CO_RETURN_IF_ERROR(co_await done.wait(token));
  co_return result;
}

}  // namespace quorate::runtime
