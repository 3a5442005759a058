// Threads for computations that can't pause. They start when they are needed and stand behind the
// reactors. Unlike a job of the HelperPool, such work owns its data, and nobody has to wait for it.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "base/status.h"
#include "runtime/executor.h"

namespace quorate::runtime {

class ComputePool {
 public:
  // Further work waits in order. Together they weigh about as much as two reactors.
  static constexpr size_t kThreadsMax = 16;
  static constexpr int kNice = 10;

  ComputePool() = default;
  // Waits for work that has begun, and drops the rest.
  ~ComputePool();
  ComputePool(const ComputePool&) = delete;

  // From one thread. 53000 where there is no thread and none can be started.
  Status submit(Callback work);

 private:
  void serve();

  std::mutex mutex_;
  std::condition_variable has_work_;
  std::deque<Callback> queue_;
  size_t idle_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace quorate::runtime
