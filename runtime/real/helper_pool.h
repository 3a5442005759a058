// Threads for work that blocks. A coroutine of a reactor awaits run(): the work is done on a helper
// and the coroutine goes on on its reactor. At most `threads` jobs run at a time; the others wait
// in order.
//
// If the awaiting frame is destroyed, a job that has not begun is dropped, and one that runs is
// waited for, since it may use the frame's buffers: teardown blocks for as long as the job does.
#pragma once

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "runtime/real/reactor.h"
#include "runtime/task.h"

namespace quorate::runtime {

// Lowers the priority of the calling thread alone. Where that is refused it is like the others.
void stand_behind(int nice);

class HelperPool {
 public:
  // `nice`: how far its threads stand behind all others, for processor and disk (0: not at all).
  HelperPool(size_t threads, Metrics& metrics, int nice = 0, const char* name = "helper");
  // Waits for running jobs. No job may be waiting or running for a live awaiter.
  ~HelperPool();
  HelperPool(const HelperPool&) = delete;

  Task<void> run(Reactor* reactor, Callback work);
  // Starts threads until it has so many, or the system refuses. False if it has none.
  // From one thread.
  bool grow_to(size_t threads);

 private:
  struct Job;
  struct Await;
  void submit(std::shared_ptr<Job> job);
  void abandon(Job& job);
  void add_thread();
  void serve();

  Counter& jobs_;
  const int nice_;
  const char* const name_;  // of its threads
  std::mutex mutex_;
  std::condition_variable has_work_, job_done_;
  std::deque<std::shared_ptr<Job>> queue_;  // bounded by the tasks that await
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace quorate::runtime
