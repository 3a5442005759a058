// Lets long work on a helper thread hand its processor core to threads that wait for it.
//
// A thread that never waits keeps its core until the kernel's next timer tick, however low its
// priority is. That adds milliseconds to each transaction that needs the core meanwhile.
#pragma once

namespace quorate::runtime {

namespace core_internal {
// Only the threads of a HelperPool set this.
using YieldCore = int (*)();
inline thread_local constinit YieldCore yield_core = nullptr;
}  // namespace core_internal

// Does nothing on a reactor or in the simulator.
inline void offer_core() {
  if (core_internal::yield_core != nullptr) core_internal::yield_core();
}

}  // namespace quorate::runtime
