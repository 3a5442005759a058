// Turns the process's memory budget on (base/memory_budget.h), and reviews it from a thread of its
// own, so that a busy reactor cannot delay that. One for a process.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "runtime/real/fd.h"

namespace quorate::runtime {

class MemoryWatch {
 public:
  // `size` is --sql-memory. Create it before the first session, and destroy it after the last.
  explicit MemoryWatch(size_t size);
  ~MemoryWatch();
  MemoryWatch(const MemoryWatch&) = delete;

 private:
  void run();
  // Returns true if the next review should follow soon.
  bool review();
  size_t resident_bytes() const;

  const size_t machine_;
  const Fd statm_;
  std::mutex mutex_;
  std::condition_variable stop_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace quorate::runtime
