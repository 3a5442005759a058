#include "runtime/memory_pressure.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <fstream>

#include "base/limits.h"
#include "base/memory.h"
#include "base/memory_budget.h"

namespace quorate::runtime {
namespace {

using ShortageClock = std::chrono::steady_clock;

// An idle store writes several times in this while, and so comes to shrink its caches.
constexpr auto kShortageLasts = std::chrono::seconds(10);
// Room is claimed each time that writes have grown by so much. Less comes from the reserve.
constexpr size_t kClaimStepBytes = 64u << 10;
// Of what is on its way: request, command, log entry, a message to each follower, the memtable's
// row, LMDB's pages, and the buffers that they are encoded in.
constexpr size_t kCopiesOnTheWay = 10;
// Of all that a transaction holds, which goes in parts once it exceeds kTxnSpillBytes.
constexpr size_t kCopiesOfHeld = 3;
// Intents are resolved and runs published this long after their transaction, as a rule.
constexpr auto kClaimAges = std::chrono::seconds(3);

constinit std::atomic<ShortageClock::time_point> short_until{}, claims_age_at{};

void age_claims() {
  const auto now = ShortageClock::now();
  if (now < claims_age_at.load(std::memory_order_relaxed)) return;
  claims_age_at = now + kClaimAges;
  MemoryClaim::age_released();
}

size_t limit_of(decltype(RLIMIT_AS) resource) {
  rlimit limit{};
  const bool has = ::getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
  return has ? limit.rlim_cur : SIZE_MAX;
}

}  // namespace

bool address_space_is_limited() {
  static const bool kLimited = std::min(limit_of(RLIMIT_AS), limit_of(RLIMIT_DATA)) != SIZE_MAX;
  return kLimited;
}

size_t free_address_space() {
  size_t all = 0, other = 0, data = 0;
  std::ifstream("/proc/self/statm") >> all >> other >> other >> other >> other >> data;
  const auto left = [](size_t limit, size_t pages) {
    return limit - std::min(limit, pages * static_cast<size_t>(::sysconf(_SC_PAGESIZE)));
  };
  return std::min(left(limit_of(RLIMIT_AS), all), left(limit_of(RLIMIT_DATA), data));
}

void note_memory_shortage() { short_until = ShortageClock::now() + kShortageLasts; }

bool memory_is_short() {
  if (address_space_is_limited()) age_claims();
  if (short_until.load(std::memory_order_relaxed) == ShortageClock::time_point()) return false;
  // A node without clients ends no statement, which would do this.
  recover_memory();
  return ShortageClock::now() < short_until.load();
}

void make_room(size_t bytes) {
  try {
    void* const volatile block = allocate_uncharged(bytes);
    std::free(block);
  } catch (const std::bad_alloc&) {
    note_memory_shortage();
  }
}

Status claim_room_for_writes(MemoryClaim& claim, size_t held, size_t more) {
  if ((held + more) / kClaimStepBytes == held / kClaimStepBytes || !address_space_is_limited())
    return {};
  const size_t on_the_way = std::min(held, limits::kTxnSpillBytes) + more;
  return claim.raise_to(std::max(kCopiesOnTheWay * on_the_way, kCopiesOfHeld * (held + more)));
}

bool has_room_for_message(size_t bytes) {
  if (!memory_budget().has_room(kCopiesOfHeld * bytes)) return false;
  MemoryClaim claim;
  return claim_room_for_writes(claim, 0, bytes).ok();
}

}  // namespace quorate::runtime
