#include "runtime/real/memory_watch.h"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include <array>
#include <charconv>

#include "base/memory_budget.h"
#include "runtime/memory_pressure.h"
#include "runtime/real/machine_memory.h"
#include "runtime/real/memory_reserve.h"
#include "runtime/real/start_thread.h"

namespace quorate::runtime {
namespace {

constexpr std::chrono::milliseconds kCalmReview(100), kPressedReview(10);
// Of the machine's memory. Above the first, the allocator keeps no freed pages. Above the second,
// the store shrinks its memtables and caches.
constexpr size_t kPurgePercent = 50, kShortagePercent = 75;

}  // namespace

MemoryWatch::MemoryWatch(size_t size)
    : machine_(machine_memory()), statm_(::open("/proc/self/statm", O_RDONLY | O_CLOEXEC)) {
  memory_budget().configure(size, machine_);
  thread_ = start_thread([this] { run(); });
}

MemoryWatch::~MemoryWatch() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  stop_.notify_one();
  thread_.join();
}

void MemoryWatch::run() {
  ::pthread_setname_np(::pthread_self(), "memory");
  std::unique_lock lock(mutex_);
  while (!stopping_) stop_.wait_for(lock, review() ? kPressedReview : kCalmReview);
}

bool MemoryWatch::review() {
  size_t resident = resident_bytes();
  const bool is_filling = resident > machine_ / 100 * kPurgePercent;
  if (is_filling) {
    purge_allocator();
    resident = resident_bytes();
  }
  if (resident > machine_ / 100 * kShortagePercent) note_memory_shortage();
  MemoryBudget& budget = memory_budget();
  budget.review(std::chrono::steady_clock::now().time_since_epoch(), resident);
  return is_filling || budget.is_tight() || budget.counts().waiting > 0;
}

// Without mapped files, which the kernel takes back when it needs room. 0 if there is no /proc.
size_t MemoryWatch::resident_bytes() const {
  std::array<char, 128> text{};
  if (::pread(statm_.get(), text.data(), text.size() - 1, 0) <= 0) return 0;
  std::array<size_t, 3> pages{};  // mapped, resident, and resident in files
  const char* at = text.data();
  for (size_t& count : pages) at = std::from_chars(at, &text.back(), count).ptr + 1;
  return (pages[1] - pages[2]) * static_cast<size_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace quorate::runtime
