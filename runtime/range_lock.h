// The lock of one range. Session reactors take it inside the store lock, to use the range's latches,
// row locks, timestamp cache and recent commits (safety: lock-order). The store reactor needs none,
// because it keeps them all out while it uses these.
#pragma once

#include <utility>

#include "base/shared.h"
#include "runtime/store_lock.h"

namespace quorate::runtime {

// Is told when a thread takes its first range lock, and when it releases its last one.
class HoldObserver {
 public:
  virtual void begin() = 0;
  virtual void end() = 0;

 protected:
  ~HoldObserver() = default;
};

namespace core_internal {
inline thread_local constinit int range_locks = 0;
inline thread_local constinit HoldObserver* range_lock_observer = nullptr;
}  // namespace core_internal

inline bool may_use_range() { return on_store_core() || core_internal::range_locks > 0; }
// For the calling thread.
inline void observe_range_locks(HoldObserver* observer) {
  core_internal::range_lock_observer = observer;
}

// Does nothing on the store reactor, or with a null mutex.
class [[nodiscard]] RangeHold {
 public:
  explicit RangeHold(Mutex* mutex) : mutex_(on_store_core() ? nullptr : mutex) {
    if (mutex_ == nullptr) return;
    CHECK(holds_store_lock());
    mutex_->lock();
    HoldObserver* const observer = core_internal::range_lock_observer;
    if (core_internal::range_locks++ == 0 && observer != nullptr) observer->begin();
  }
  RangeHold(RangeHold&& other) noexcept : mutex_(std::exchange(other.mutex_, nullptr)) {}
  ~RangeHold() {
    if (mutex_ == nullptr) return;
    HoldObserver* const observer = core_internal::range_lock_observer;
    if (--core_internal::range_locks == 0 && observer != nullptr) observer->end();
    mutex_->unlock();
  }

 private:
  Mutex* mutex_;
};

}  // namespace quorate::runtime
