// What a real executor offers to work that takes long. Simulated time stands still during a step,
// so the simulator's executor needs none of it.
#pragma once

#include "base/status.h"
#include "runtime/cancel.h"
#include "runtime/task.h"

namespace quorate::runtime {

class LongWork {
 public:
  // As yield(), but its callers go on one at a time, with all other work between any two.
  virtual Task<Status> next_turn(CancelToken token) = 0;
  // Runs `work` on another thread, and then `done` on the executor. Neither throws. An executor
  // that is destroyed waits for work that has begun, and drops the rest. 53000 without a thread.
  virtual Status compute(Callback work, Callback done) = 0;

 protected:
  ~LongWork() = default;
};

// Null where the executor has none.
inline LongWork* long_work(Executor* executor) { return dynamic_cast<LongWork*>(executor); }

}  // namespace quorate::runtime
