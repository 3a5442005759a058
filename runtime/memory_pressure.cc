#include "runtime/memory_pressure.h"

#include <sys/resource.h>

#include <atomic>
#include <chrono>
#include <cstdlib>

#include "base/memory.h"

namespace quorate::runtime {
namespace {

using ShortageClock = std::chrono::steady_clock;

// An idle store writes several times in this while, and so comes to shrink its caches.
constexpr auto kShortageLasts = std::chrono::seconds(10);
// Room is looked for each time that writes have grown by so much. Less comes from the reserve.
constexpr size_t kWriteStepBytes = 1u << 20;
// The request, the log's entry and the memtable's rows.
constexpr size_t kCopiesOfWrites = 3;

constinit std::atomic<ShortageClock::time_point> short_until{};

void allocate_and_free(size_t bytes) {
  void* const volatile block = allocate_memory(bytes);
  std::free(block);
}

bool has_limit(decltype(RLIMIT_AS) resource) {
  rlimit limit{};
  return ::getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
}

}  // namespace

bool address_space_is_limited() {
  static const bool kLimited = has_limit(RLIMIT_AS) || has_limit(RLIMIT_DATA);
  return kLimited;
}

void note_memory_shortage() { short_until = ShortageClock::now() + kShortageLasts; }

bool memory_is_short() {
  if (short_until.load(std::memory_order_relaxed) == ShortageClock::time_point()) return false;
  // A node without clients ends no statement, which would do this.
  recover_memory();
  return ShortageClock::now() < short_until.load();
}

void make_room(size_t bytes) {
  try {
    allocate_and_free(bytes);
  } catch (const std::bad_alloc&) {
    note_memory_shortage();
  }
}

Status check_room_for_writes(size_t held, size_t more) {
  if ((held + more) / kWriteStepBytes == held / kWriteStepBytes || !address_space_is_limited())
    return {};
  recover_memory();
  const AllocationLimit::Lifted lifted;
  return within_limits(AllocationLimit::kAnySize, [&] {
    allocate_and_free(kCopiesOfWrites * (held + more));
    return Status();
  });
}

}  // namespace quorate::runtime
