// A stack of its own, on which ordinary functions can wait for tasks.
//
// On a fiber, awaiting a task that has to wait does not suspend the awaiter: the whole stack is set
// aside until the task has ended. A fiber stays on the thread that made it. Nothing may wait inside
// a catch clause or a destructor.
#pragma once

#include <coroutine>
#include <functional>
#include <memory>

#include "runtime/task.h"

namespace quorate::runtime {

class Fiber {
 public:
  static constexpr size_t kStackBytes = 24u << 20;  // address space; pages are taken as used

  explicit Fiber(std::function<void()> body);
  // Unwinds the stack of a body that still waits.
  ~Fiber();
  Fiber(const Fiber&) = delete;

  // False if there was no memory for the stack.
  bool valid() const;
  // Runs the body until it ends (true) or waits. Throws what the body throws.
  bool run();

  // After run() gave false: resumes its awaiter when the body can go on.
  struct Ready {
    task_internal::PromiseBase* awaited;
    bool await_ready() const noexcept { return false; }
    void await_suspend(std::coroutine_handle<> h) const noexcept { awaited->continuation = h; }
    void await_resume() const noexcept {}
  };
  Ready ready() const;

  static bool inside();
  // Of the running fiber.
  static size_t stack_left();

  // The result of a task. Only on a fiber.
  template <class T>
  static T wait(Task<T> task) {
    if (task.await_suspend(std::noop_coroutine())) unwind();
    return task.await_resume();
  }

  struct State;

  // While it lives, tasks suspend as usual: for those that start in place and run by themselves.
  class Outside {
   public:
    Outside();
    ~Outside();
    Outside(const Outside&) = delete;

   private:
    State* left_;
  };

 private:
  [[noreturn]] static void unwind();

  std::unique_ptr<State> state_;
};

}  // namespace quorate::runtime
