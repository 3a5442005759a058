// Locks for state that several reactors of a node share. docs/dev/architecture.md lists that state.
//
// A lock is held only briefly and never across a co_await, so the simulator's single thread never
// finds one locked.
#pragma once

#include <mutex>

#include "base/timestamp.h"

namespace quorate {

inline void spin_pause() {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  asm volatile("yield");
#endif
}

// Spins briefly before it sleeps, because waking a thread costs far more than a critical section.
class Mutex {
 public:
  void lock() {
    for (int n = 0; n < kSpins; ++n) {
      if (mutex_.try_lock()) return;
      spin_pause();
    }
    mutex_.lock();
  }
  void unlock() { mutex_.unlock(); }

 private:
  static constexpr int kSpins = 200;
  std::mutex mutex_;
};

class [[nodiscard]] MutexLock {
 public:
  // With a null mutex this does nothing, for state that is not shared.
  explicit MutexLock(Mutex* mutex) : mutex_(mutex) {
    if (mutex_ != nullptr) mutex_->lock();
  }
  ~MutexLock() {
    if (mutex_ != nullptr) mutex_->unlock();
  }
  MutexLock(const MutexLock&) = delete;

 private:
  Mutex* const mutex_;
};

// A value that can only be reached under its mutex: `names.lock()->insert(name)`.
template <class T>
class Guarded {
 public:
  class Access {
   public:
    Access(Mutex* mutex, T* value) : lock_(mutex), value_(value) {}
    T* operator->() const { return value_; }
    T& operator*() const { return *value_; }

   private:
    MutexLock lock_;
    T* const value_;
  };
  Access lock() const { return Access(&mutex_, &value_); }

 private:
  mutable Mutex mutex_;
  mutable T value_{};
};

// Atomic access to a timestamp that one reactor advances while others read it.
inline Timestamp load_shared(const Timestamp& t) {
  return Timestamp(__atomic_load_n(&t.packed, __ATOMIC_ACQUIRE));
}
inline void store_shared(Timestamp& t, Timestamp value) {
  __atomic_store_n(&t.packed, value.packed, __ATOMIC_RELEASE);
}

}  // namespace quorate
