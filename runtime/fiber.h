// Runs a task so that the ordinary functions that it calls can wait.
//
// Each step of the task runs on a stack that it borrows from the thread. The task returns that stack
// when it waits with co_await. It keeps it only while an ordinary function waits, in wait() or pause().
//
//   const Fiber::Run run(&fiber, &task);
//   while (!fiber.step()) co_await fiber.ready();
//   co_return task.await_resume();
//
// The executor resumes a coroutine directly if it has awaited something other than a task. That
// coroutine is then on no fiber until it ends. A fiber stays on the thread that made it. Nothing may
// wait inside a catch clause or a destructor.
#pragma once

#include <coroutine>
#include <vector>

#include "base/status.h"
#include "runtime/task.h"

namespace quorate::runtime {

class Fiber {
 public:
  static constexpr size_t kStackBytes = 24u << 20;  // address space; pages are taken as used

  Fiber();
  Fiber(const Fiber&) = delete;

  // Attaches a task; only one may be attached at a time. If a function of the task still waits, the
  // destructor unwinds its stack.
  class Run {
   public:
    template <class T>
    Run(Fiber* fiber, Task<T>* task) : fiber_(fiber) {
      fiber->task_ = task;
      fiber->begin_ = [](void* t) {
        static_cast<Task<T>*>(t)->await_suspend(std::noop_coroutine());
      };
    }
    ~Run() { fiber_->end(); }
    Run(const Run&) = delete;

   private:
    Fiber* const fiber_;
  };

  // Runs the task until it ends or waits. Returns true if it has ended.
  bool step();
  // After step() has returned false, waits until the task can continue.
  Task<void> ready();

  // The one that the caller runs on. Null: none.
  static Fiber* running() { return running_; }
  // Whether the thread has a stack for other work, so that the caller may keep its own.
  static bool has_spare_stack();
  // How many bytes of its stack the caller has left.
  static size_t stack_left();

  // The result of a task, which runs on the caller's stack. Whenever the task has to wait, that whole
  // stack is set aside. On no fiber the task must end without a wait.
  template <class T>
  static T wait(Task<T> task) {
    const InPlace in_place;
    if (task.await_suspend(std::noop_coroutine())) unwind();
    return task.await_resume();
  }
  // Whether the caller runs within wait(), so that those who have called it expect it to wait.
  static bool inside() { return running_ != nullptr && running_->waits_in_place_ > 0; }

  bool can_pause() const { return running_ == this && !abandoned_ && has_spare_stack(); }
  // As wait(), but the task begins only when the stack has been set aside.
  Status pause(Task<Status> wait);

  // While it lives, tasks suspend as usual: for those that start in place and run by themselves.
  class Outside {
   public:
    Outside() : left_(std::exchange(running_, nullptr)) {}
    ~Outside() { running_ = left_; }
    Outside(const Outside&) = delete;

   private:
    Fiber* const left_;
  };

  class Stack;

 private:
  friend bool task_internal::wait_on_fiber(task_internal::PromiseBase* awaited);
  struct Link {
    task_internal::PromiseBase* awaited;
    std::coroutine_handle<> awaiter;
  };
  struct InPlace {
    InPlace() {
      if (fiber != nullptr) ++fiber->waits_in_place_;
    }
    ~InPlace() {
      if (fiber != nullptr) --fiber->waits_in_place_;
    }
    InPlace(const InPlace&) = delete;
    Fiber* const fiber = running_;
  };

  [[noreturn]] static void unwind();
  void advance();
  void end();

  static inline thread_local constinit Fiber* running_ = nullptr;

  void (*begin_)(void*) = nullptr;
  void* task_ = nullptr;
  std::vector<Link> waits_;  // of the suspended coroutines, the outermost first
  Stack* stack_ = nullptr;   // during a step, and while a function waits
  size_t waits_in_place_ = 0;
  task_internal::PromiseBase* awaited_in_place_ = nullptr;
  Task<Status> pause_;
  Status pause_outcome_;
  bool abandoned_ = false;
};

}  // namespace quorate::runtime
