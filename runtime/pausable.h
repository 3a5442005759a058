// Runs a task so that ordinary functions inside it can pause.
//
// Each step of the task runs on a stack that the thread lends it. A wait of the task gives the stack
// back, unlike on a Fiber. Only a pause keeps it. The innermost coroutine of a wait is resumed by
// its executor, and can't pause from there to its end.
//
//   const Pausable::Run run(&pausable, &task);
//   while (!pausable.step()) co_await pausable.ready();
//   co_return task.await_resume();
#pragma once

#include <vector>

#include "base/status.h"
#include "runtime/task.h"

namespace quorate::runtime {

class Pausable {
 public:
  Pausable();
  Pausable(const Pausable&) = delete;

  // One task at a time. The destructor unwinds the stack of one that still pauses.
  class Run {
   public:
    template <class T>
    Run(Pausable* pausable, Task<T>* task) : pausable_(pausable) {
      pausable->task_ = task;
      pausable->begin_ = [](void* t) {
        static_cast<Task<T>*>(t)->await_suspend(std::noop_coroutine());
      };
    }
    ~Run() { pausable_->end(); }
    Run(const Run&) = delete;

   private:
    Pausable* const pausable_;
  };

  // Until the task ends (true), waits or pauses.
  bool step();
  // After step() gave false.
  Task<void> ready();

  // Whether the caller runs inside its task, and there is a stack for others to run on.
  bool can_pause() const;
  // Sets the caller's stack aside, with the fibers on it, until `wait` has ended.
  Status pause(Task<Status> wait);

  struct Stack;

 private:
  friend bool task_internal::wait_on_fiber(task_internal::PromiseBase* awaited);
  friend class Fiber;
  struct Link {
    task_internal::PromiseBase* awaited;
    std::coroutine_handle<> awaiter;
  };

  static void main();
  void advance();
  void end();
  void forget_new_waits() { waits_.resize(old_waits_); }

  void (*begin_)(void*) = nullptr;
  void* task_ = nullptr;
  std::vector<Link> waits_;  // the outermost first
  size_t old_waits_ = 0;     // those from before the running coroutine was resumed
  Stack* stack_ = nullptr;   // during a step or a pause
  Task<Status> pause_;
  Status pause_outcome_;
  bool abandoned_ = false;
};

}  // namespace quorate::runtime
