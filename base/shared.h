// State that several reactors of a node use. docs/dev/architecture.md lists all of it.
//
// A lock is held for a moment and never across a wait, so the simulator's one thread never finds
// one taken.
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

// Spins briefly before it sleeps: a wake costs far more than what is done under it.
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
  // Null: nothing is shared, and nothing locked.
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

// For a timestamp that one reactor raises while others read it.
inline Timestamp load_shared(const Timestamp& t) {
  return Timestamp(__atomic_load_n(&t.packed, __ATOMIC_ACQUIRE));
}
inline void store_shared(Timestamp& t, Timestamp value) {
  __atomic_store_n(&t.packed, value.packed, __ATOMIC_RELEASE);
}

}  // namespace quorate
