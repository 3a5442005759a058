// Unpredictable bytes from the kernel.
#pragma once

#include <sys/random.h>

#include <cerrno>
#include <cstdint>
#include <cstring>

#include "base/check.h"

namespace quorate::runtime {

inline void fill_random(char* out, size_t bytes) {
  while (bytes > 0) {
    ssize_t n = ::getrandom(out, bytes, 0);
    if (n < 0 && errno == EINTR) continue;
    CHECK(n > 0);
    out += n;
    bytes -= n;
  }
}

// Unpredictable bytes in portions: each transaction draws an id, and a system call costs more than
// all the rest of that. What was handed out is not kept.
class EntropyPool {
 public:
  void take(char* out, size_t bytes) {
    if (bytes > sizeof(pool_) / 4) return fill_random(out, bytes);
    if (sizeof(pool_) - used_ < bytes) {
      fill_random(pool_, sizeof(pool_));
      used_ = 0;
    }
    std::memcpy(out, pool_ + used_, bytes);
    ::explicit_bzero(pool_ + used_, bytes);
    used_ += bytes;
  }

 private:
  char pool_[1024];
  size_t used_ = sizeof(pool_);
};

inline uint64_t random_seed() {
  uint64_t seed;
  fill_random(reinterpret_cast<char*>(&seed), sizeof seed);
  return seed;
}

}  // namespace quorate::runtime
