#include "runtime/real/thread_load.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <ctime>

namespace quorate::runtime {

ThreadLoad::ThreadLoad()
    : thread_(::pthread_self()),
      statistics_(::open("/proc/thread-self/schedstat", O_RDONLY | O_CLOEXEC)) {}

ThreadLoad::Times ThreadLoad::times() const {
  clockid_t clock;
  timespec ran{};
  if (::pthread_getcpuclockid(thread_, &clock) == 0) ::clock_gettime(clock, &ran);
  char text[96] = {};
  double waited_ns = 0;
  if (statistics_.valid() && ::pread(statistics_.get(), text, sizeof text - 1, 0) > 0)
    (void)std::sscanf(text, "%*f %lf", &waited_ns);
  return {static_cast<double>(ran.tv_sec) + static_cast<double>(ran.tv_nsec) / 1e9,
          waited_ns / 1e9};
}

}  // namespace quorate::runtime
