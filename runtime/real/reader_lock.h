// The store lock on real threads. The store reactor is its one writer and has it from the start.
// Readers only spin; the writer alone may sleep.
#pragma once

#include <atomic>

#include "runtime/store_lock.h"

namespace quorate::runtime {

class alignas(64) ReaderLock final : public StoreLock {
 public:
  void lock();
  void unlock() { state_.fetch_sub(kWriter, std::memory_order_release); }
  // While it is not open the writer keeps it, and readers are refused without spinning.
  void set_open(bool open) { open_.store(open, std::memory_order_relaxed); }
  bool is_open() const { return open_.load(std::memory_order_relaxed); }

 private:
  static constexpr uint32_t kWriter = 1u << 31;
  bool enter(Patience patience) override;
  void leave() override;
  bool enter_now();

  std::atomic<uint32_t> state_{kWriter};  // and the number of readers
  std::atomic<uint32_t> spinning_{0};
  std::atomic<bool> open_{false};
};

}  // namespace quorate::runtime
