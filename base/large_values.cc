#include "base/large_values.h"

#include <atomic>

namespace quorate::large_values {
namespace {

constinit std::atomic<size_t> live_bytes{0}, live_bytes_max{SIZE_MAX};

}  // namespace

void set_limit(size_t bytes) { live_bytes_max = bytes; }

Status check_room(size_t bytes) {
  if (live_bytes + bytes <= live_bytes_max) return Status();
  return resource_exhausted("out of memory", sqlstate::kOutOfMemory)
      .with_detail("Large values on this node have used all the memory that they may use.")
      .with_hint("Use fewer large values at a time.");
}

void add(size_t bytes) { live_bytes += bytes; }
void remove(size_t bytes) { live_bytes -= bytes; }

}  // namespace quorate::large_values
