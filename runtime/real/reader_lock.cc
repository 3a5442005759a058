#include "runtime/real/reader_lock.h"

#include <sched.h>

#include <chrono>
#include <thread>

#include "base/shared.h"

namespace quorate::runtime {
namespace {
constexpr std::chrono::microseconds kShortSpin{100}, kLongSpin{10'000};
// The writer's pauses: for spinning readers to come in, and for readers to leave before it sleeps.
constexpr int kYieldPauses = 32, kWaitPauses = 1'000;
}  // namespace

void ReaderLock::lock() {
  for (int n = 0; n < kYieldPauses && spinning_.load(std::memory_order_relaxed) > 0; ++n)
    spin_pause();
  writer_cpu_.store(::sched_getcpu(), std::memory_order_relaxed);
  writer_.store(true);
  for (Stripe& stripe : stripes_) {
    for (int n = 0;; ++n) {
      const uint32_t readers = stripe.readers.load();
      if (readers == 0) break;
      if (n < kWaitPauses)
        spin_pause();
      else
        stripe.readers.wait(readers);
    }
  }
}

// Each side announces itself before it looks for the other, so at least one sees the other.
bool ReaderLock::enter_now() {
  if (writer_.load(std::memory_order_relaxed)) return false;
  own_stripe().fetch_add(1);
  if (!writer_.load()) return true;
  leave();
  return false;
}

bool ReaderLock::enter(Patience patience) {
  if (enter_now()) return true;
  const auto until =
      std::chrono::steady_clock::now() + (patience == Patience::kLong ? kLongSpin : kShortSpin);
  spinning_.fetch_add(1, std::memory_order_relaxed);
  bool entered = false;
  while (!entered && is_open() && std::chrono::steady_clock::now() < until) {
    // On the writer's processor, spinning would only keep it from finishing.
    if (patience == Patience::kLong ||
        writer_cpu_.load(std::memory_order_relaxed) == ::sched_getcpu())
      std::this_thread::yield();
    entered = enter_now();
  }
  spinning_.fetch_sub(1, std::memory_order_relaxed);
  return entered;
}

void ReaderLock::leave() {
  if (own_stripe().fetch_sub(1) == 1 && writer_.load()) own_stripe().notify_one();
}

}  // namespace quorate::runtime
