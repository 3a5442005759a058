// Awaits a task that runs to its end even if the awaiter is destroyed:
//
//   Shield<Status> shield(scope, write(key));
//   Status s = co_await shield;
//
// The task starts at once and belongs to `scope`, so it must own its arguments. The awaiter is
// resumed in the step in which the task ends, or never if the scope is cancelled first.
#pragma once

#include "runtime/task.h"

namespace quorate::runtime {

template <class T>
class Shield {
 public:
  Shield(TaskScope& scope, Task<T> task) { scope.spawn_now(run(std::move(task), this)); }
  Shield(const Shield&) = delete;
  ~Shield() {
    if (link_ != nullptr) link_->shield = nullptr;
  }

  bool await_ready() const { return result_.has_value(); }
  void await_suspend(std::coroutine_handle<> awaiter) { awaiter_ = awaiter; }
  T await_resume() { return std::move(result_).value(); }

 private:
  // Whichever side goes first tells the other.
  struct Link {
    explicit Link(Shield* to) : shield(to) { to->link_ = this; }
    Link(const Link&) = delete;
    ~Link() {
      if (shield != nullptr) shield->link_ = nullptr;
    }
    Shield* shield;
  };

  static Task<void> run(Task<T> task, Shield* shield) {
    Link link(shield);
    T result = co_await task;
    task = Task<T>();
    if (link.shield == nullptr) co_return;
    shield->result_.emplace(std::move(result));
    if (shield->awaiter_) shield->awaiter_.resume();
  }

  Link* link_ = nullptr;
  std::optional<T> result_;
  std::coroutine_handle<> awaiter_;
};

}  // namespace quorate::runtime
