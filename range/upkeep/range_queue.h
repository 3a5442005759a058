// The ranges that wait for one kind of background work, in the order in which they were added.
//
//   - A range is in the queue once, and has at most one run at a time.
//   - It starts at most once a step, so work that fails or causes its own event does not spin.
//   - At most kRunsMax runs are under way that began in this step. One that outlasts its step goes
//     on but no longer counts, so slow ranges, however many, cannot fill the queue's slots.
//
// Memory and runs are bounded by the ranges of the store. One executor.
#pragma once

#include <deque>
#include <functional>
#include <map>

#include "base/ids.h"
#include "runtime/task.h"

namespace quorate::range {

class RangeQueue {
 public:
  static constexpr size_t kRunsMax = 4;
  // The range may have changed or gone since it was added.
  using Work = std::function<runtime::Task<void>(RangeId)>;

  // Destruction destroys the runs that are under way.
  RangeQueue(runtime::Executor& executor, Work work) : work_(std::move(work)), runs_(executor) {}

  // A run will begin after this call, never inside it.
  void add(RangeId range);
  void next_step();

 private:
  struct Entry {
    bool wanted = false;  // added since its last run began
    bool running = false;
    uint64_t began_in = 0;  // the step of that run
  };
  void start_runs();
  runtime::Task<void> run(RangeId range);

  const Work work_;
  std::map<RangeId, Entry> entries_;
  std::deque<RangeId> ready_;  // wanted, and only a slot is missing
  uint64_t step_ = 1;
  size_t slots_used_ = 0;
  runtime::TaskScope runs_;
};

}  // namespace quorate::range
