// Releases the store lock for a part of one of the store reactor's steps (safety: beside-readers).
//
// The store must be as consistent at the beginning of that part as it is between two steps. Until
// its end, the store reactor may change only what is made to be read meanwhile.
#pragma once

#include <utility>

namespace quorate::runtime {

// The writer's side of the store lock.
class ReaderGate {
 public:
  virtual void let_readers_in() = 0;
  virtual void keep_readers_out() = 0;  // waits for those who have come in

 protected:
  ~ReaderGate() = default;
};

namespace core_internal {
inline thread_local constinit ReaderGate* closed_gate = nullptr;
inline thread_local constinit bool beside_readers = false;
}  // namespace core_internal

// For a reactor, while its step keeps out readers that may want to come in. Null at other times.
inline void set_closed_gate(ReaderGate* gate) { core_internal::closed_gate = gate; }
// Whether the calling thread is inside such a part, with the lock really released.
inline bool is_beside_readers() { return core_internal::beside_readers; }

// Does nothing while no sessions run on other threads.
class BesideReaders {
 public:
  BesideReaders() : gate_(std::exchange(core_internal::closed_gate, nullptr)) {
    if (gate_ == nullptr) return;
    core_internal::beside_readers = true;
    gate_->let_readers_in();
  }
  BesideReaders(const BesideReaders&) = delete;
  ~BesideReaders() {
    if (gate_ == nullptr) return;
    gate_->keep_readers_out();
    core_internal::beside_readers = false;
    core_internal::closed_gate = gate_;
  }

 private:
  ReaderGate* const gate_;
};

}  // namespace quorate::runtime
