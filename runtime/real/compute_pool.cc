#include "runtime/real/compute_pool.h"

#include <pthread.h>
#include <sched.h>
#include <unistd.h>

#include <system_error>

#include "runtime/real/helper_pool.h"
#include "runtime/real/start_thread.h"

namespace quorate::runtime {

ComputePool::~ComputePool() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  has_work_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

Status ComputePool::submit(Callback work) {
  {
    std::lock_guard lock(mutex_);
    threads_.reserve(kThreadsMax);
    try {
      if (queue_.size() >= idle_ && threads_.size() < kThreadsMax)
        threads_.push_back(start_thread([this] { serve(); }));
    } catch (const std::system_error& e) {
      if (threads_.empty())
        return resource_exhausted(std::string("could not start a thread: ") + e.what(),
                                  sqlstate::kInsufficientResources);
    }
    queue_.push_back(std::move(work));
  }
  has_work_.notify_one();
  return Status();
}

void ComputePool::serve() {
  ::pthread_setname_np(::pthread_self(), "compute");
  stand_behind(kNice);
  // Its reactor may be bound to one processor.
  if (cpu_set_t all; ::sched_getaffinity(::getpid(), sizeof all, &all) == 0)
    (void)::sched_setaffinity(0, sizeof all, &all);
  std::unique_lock lock(mutex_);
  for (;;) {
    ++idle_;
    has_work_.wait(lock, [this] { return stopping_ || !queue_.empty(); });
    --idle_;
    if (stopping_) return;
    Callback work = std::move(queue_.front());
    queue_.pop_front();
    lock.unlock();
    std::exchange(work, nullptr)();
    lock.lock();
  }
}

}  // namespace quorate::runtime
