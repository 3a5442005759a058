#include "runtime/real/reader_lock.h"

#include <chrono>
#include <thread>

#include "base/shared.h"

namespace quorate::runtime {
namespace {
constexpr std::chrono::microseconds kShortSpin{20}, kLongSpin{10'000};
// The writer's pauses: for spinning readers to come in, and for readers to leave before it sleeps.
constexpr int kYieldPauses = 32, kWaitPauses = 1'000;
}  // namespace

void ReaderLock::lock() {
  for (int n = 0; n < kYieldPauses && spinning_.load(std::memory_order_relaxed) > 0; ++n)
    spin_pause();
  state_.fetch_add(kWriter);
  for (int n = 0;; ++n) {
    const uint32_t state = state_.load();
    if (state == kWriter) return;
    if (n < kWaitPauses)
      spin_pause();
    else
      state_.wait(state);
  }
}

bool ReaderLock::enter_now() {
  uint32_t state = state_.load(std::memory_order_relaxed);
  while ((state & kWriter) == 0) {
    if (state_.compare_exchange_weak(state, state + 1, std::memory_order_acquire)) return true;
  }
  return false;
}

bool ReaderLock::enter(Patience patience) {
  if (enter_now()) return true;
  const auto until =
      std::chrono::steady_clock::now() + (patience == Patience::kLong ? kLongSpin : kShortSpin);
  spinning_.fetch_add(1, std::memory_order_relaxed);
  bool entered = false;
  while (!entered && is_open() && std::chrono::steady_clock::now() < until) {
    if (patience == Patience::kLong) std::this_thread::yield();
    entered = enter_now();
  }
  spinning_.fetch_sub(1, std::memory_order_relaxed);
  return entered;
}

void ReaderLock::leave() {
  if (state_.fetch_sub(1) == kWriter + 1) state_.notify_one();
}

}  // namespace quorate::runtime
