// Runs a coroutine so that the ordinary functions that it calls can pause.
//
// Each step of the task runs on a stack that it borrows from the thread. Unlike a Fiber, the task
// returns that stack when it waits with co_await, and keeps it only during a pause. After a wait,
// the executor resumes the innermost coroutine directly, so that coroutine cannot pause any more.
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

  // Attaches a task; only one may be attached at a time. If the task is still paused, the
  // destructor unwinds its stack.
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

  // Runs the task until it ends, waits or pauses. Returns true if it has ended.
  bool step();
  // After step() has returned false, waits until the task can continue.
  Task<void> ready();

  // Whether the caller runs inside the attached task, and another stack is available for other
  // work.
  bool can_pause() const;
  // Suspends the caller's stack, including any fibers on it, until `wait` has finished.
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
