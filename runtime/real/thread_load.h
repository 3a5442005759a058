// How much a thread wants a processor.
#pragma once

#include <pthread.h>

#include "runtime/real/fd.h"

namespace quorate::runtime {

class ThreadLoad {
 public:
  // Of the calling thread. Any thread may read it while that one lives.
  ThreadLoad();
  // In seconds. A thread that shares a processor with its clients runs for little more than half of
  // the time, and is the bottleneck all the same. Where the kernel does not count waits, they are zero.
  struct Times {
    double ran = 0, waited = 0;
  };
  Times times() const;

 private:
  const pthread_t thread_;
  const Fd statistics_;
};

}  // namespace quorate::runtime
