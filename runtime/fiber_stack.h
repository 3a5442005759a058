// A stack besides the thread's own, and the switches to and from it (Boost.Context). Only the files of
// runtime/ use this header.
#pragma once

#include <boost/context/detail/fcontext.hpp>
#include <memory>

#include "runtime/fiber.h"

namespace quorate::runtime {

class Fiber::Stack {
 public:
  // Null if there is no memory for it. `vital`: a session would end without it.
  static std::unique_ptr<Stack> map(size_t bytes, bool vital = false);
  // Does not unwind anything.
  ~Stack();
  Stack(const Stack&) = delete;

  // Calls `work` on this stack, and returns when it ends or leaves. It must not throw.
  void call(void (*work)(void*), void* argument);
  // From within the work. resume() goes on there.
  void leave();
  void resume();

  // Notes how much of the stack is left at some time, for trim().
  void note_room(size_t bytes);
  // Returns the pages that only a deep recursion has needed.
  void trim();

 private:
  struct Side {
    boost::context::detail::fcontext_t context = nullptr;
    Stack* stack = nullptr;
    const void* bottom = nullptr;  // these three are for the sanitizers
    size_t size = 0;
    void* identity = nullptr;
  };

  Stack(char* memory, size_t bytes);
  static void main(boost::context::detail::transfer_t from);
  static void switch_sides(Side* from, Side* to);

  char* const memory_;
  const size_t bytes_;
  Side own_, caller_;
  void (*work_)(void*) = nullptr;
  void* argument_ = nullptr;
  bool went_deep_ = false;
};

}  // namespace quorate::runtime
