// The store lock on real threads. The store reactor is its one writer and has it from the start.
// Readers only spin or yield; the writer alone may sleep. Readers count themselves in separate cache lines,
// so that they don't slow each other down.
#pragma once

#include <array>
#include <atomic>

#include "runtime/store_lock.h"

namespace quorate::runtime {

class alignas(64) ReaderLock final : public StoreLock {
 public:
  void lock();
  void unlock() { writer_.store(false, std::memory_order_release); }
  // While it is not open the writer keeps it, and readers are refused without spinning.
  void set_open(bool open) { open_.store(open, std::memory_order_relaxed); }
  bool is_open() const { return open_.load(std::memory_order_relaxed); }

 private:
  struct alignas(64) Stripe {
    std::atomic<uint32_t> readers{0};
  };
  std::atomic<uint32_t>& own_stripe() { return stripes_[this_core() % stripes_.size()].readers; }
  bool enter(Patience patience) override;
  void leave() override;
  bool enter_now();

  std::array<Stripe, 8> stripes_;
  std::atomic<bool> writer_{true};
  std::atomic<int> writer_cpu_{-1};  // where it last took the lock
  std::atomic<uint32_t> spinning_{0};
  std::atomic<bool> open_{false};
};

}  // namespace quorate::runtime
