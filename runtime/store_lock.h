// Which of a node's reactors is running, and the lock under which session reactors read the store
// in place (safety: store-lock).
#pragma once

#include <cstdint>
#include <utility>

#include "base/check.h"

namespace quorate::runtime {

// Session reactors count from 1. Code that runs on no reactor counts as the store's.
using CoreId = uint32_t;
inline constexpr CoreId kStoreCore = 0;

namespace core_internal {
inline thread_local constinit CoreId running = kStoreCore;
inline thread_local constinit bool holds_store = false;
}  // namespace core_internal

inline CoreId this_core() { return core_internal::running; }
inline bool on_store_core() { return this_core() == kStoreCore; }
inline bool holds_store_lock() { return core_internal::holds_store; }
inline bool may_read_store() { return on_store_core() || holds_store_lock(); }

// For executors: sets this_core() while it lives.
class RunningOn {
 public:
  explicit RunningOn(CoreId core) : before_(std::exchange(core_internal::running, core)) {}
  ~RunningOn() { core_internal::running = before_; }
  RunningOn(const RunningOn&) = delete;

 private:
  const CoreId before_;
};

// The readers' side. They hold it together, between two steps of the store reactor.
class StoreLock {
 public:
  enum class Patience : uint8_t {
    kShort,  // about what a message costs
    kLong,   // milliseconds: for who can't send one
  };
  // Never kept across a wait, and not nested.
  class Hold {
   public:
    Hold() = default;
    Hold(Hold&& other) noexcept : lock_(std::exchange(other.lock_, nullptr)) {}
    ~Hold() {
      if (lock_ == nullptr) return;
      core_internal::holds_store = false;
      lock_->leave();
    }
    explicit operator bool() const { return lock_ != nullptr; }

   private:
    friend class StoreLock;
    StoreLock* lock_ = nullptr;
  };

  // Empty where the store reactor did not let go in time.
  Hold try_hold(Patience patience = Patience::kShort) {
    CHECK(!holds_store_lock());
    Hold hold;
    if (enter(patience)) {
      hold.lock_ = this;
      core_internal::holds_store = true;
    }
    return hold;
  }

 protected:
  ~StoreLock() = default;
  virtual bool enter(Patience patience) = 0;
  virtual void leave() = 0;
};

}  // namespace quorate::runtime
