#include "runtime/fiber.h"

#include <algorithm>

#include "base/defect.h"
#include "base/memory.h"
#include "runtime/fiber_stack.h"
#include "runtime/memory_pressure.h"

namespace quorate::runtime {
namespace {

constexpr size_t kSpareStacksMax = 64;
constexpr size_t kUsualWaitDepth = 32;

// Under a limit, a stack that is kept takes its whole size from all statements, for good. Two are what
// one statement that waits needs.
size_t spare_stacks_max() { return address_space_is_limited() ? 2 : kSpareStacksMax; }

thread_local std::vector<std::unique_ptr<Fiber::Stack>> spare_stacks;

bool has_stack_to_lend(bool vital) {
  if (!spare_stacks.empty()) return true;
  spare_stacks.reserve(kSpareStacksMax);
  if (auto stack = Fiber::Stack::map(Fiber::kStackBytes, vital))
    spare_stacks.push_back(std::move(stack));
  return !spare_stacks.empty();
}

// Resumes its awaiter when a task ends that another has started.
struct EndOfTask {
  task_internal::PromiseBase* awaited;
  bool await_ready() const noexcept { return false; }
  void await_suspend(std::coroutine_handle<> h) const noexcept { awaited->continuation = h; }
  void await_resume() const noexcept {}
};

}  // namespace

bool task_internal::wait_on_fiber(PromiseBase* awaited) {
  Fiber* const fiber = Fiber::running_;
  if (fiber == nullptr || fiber->abandoned_) return false;
  if (fiber->waits_in_place_ == 0) {
    fiber->waits_.push_back({awaited, std::exchange(awaited->continuation, std::noop_coroutine())});
    return false;
  }
  fiber->awaited_in_place_ = awaited;
  fiber->stack_->leave();
  return !fiber->abandoned_;
}

Fiber::Fiber() { waits_.reserve(kUsualWaitDepth); }

// Each coroutine that ends comes back here, and we resume its awaiter. So we always know the
// innermost one, whatever it awaits.
void Fiber::advance() {
  for (;;) {
    size_t older = 0;
    if (begin_ != nullptr) {
      std::exchange(begin_, nullptr)(task_);
    } else {
      const std::coroutine_handle<> awaiter = waits_.back().awaiter;
      waits_.pop_back();
      older = waits_.size();
      awaiter.resume();
    }
    std::reverse(waits_.begin() + static_cast<ptrdiff_t>(older), waits_.end());
    if (abandoned_ || waits_.empty() || waits_.back().awaited->stage != task_internal::Stage::kDone)
      return;
  }
}

bool Fiber::step() {
  const bool resumes = stack_ != nullptr;
  if (!resumes) {
    // Only at the thread's first step: nothing keeps a stack without leaving another behind.
    if (!has_stack_to_lend(true)) throw std::bad_alloc();
    stack_ = spare_stacks.back().release();
    spare_stacks.pop_back();
  }
  awaited_in_place_ = nullptr;
  Fiber* const outer = std::exchange(running_, this);
  if (resumes)
    stack_->resume();
  else
    stack_->call([](void* fiber) { static_cast<Fiber*>(fiber)->advance(); }, this);
  running_ = outer;
  if (awaited_in_place_ != nullptr || pause_.valid()) return false;
  std::unique_ptr<Stack> free(std::exchange(stack_, nullptr));
  free->trim();
  if (spare_stacks.size() < spare_stacks_max()) spare_stacks.push_back(std::move(free));
  return waits_.empty();
}

Task<void> Fiber::ready() {
  if (pause_.valid()) {
    Task<Status> wait = std::move(pause_);
    pause_outcome_ = co_await wait;
  } else {
    const EndOfTask innermost{stack_ != nullptr ? awaited_in_place_ : waits_.back().awaited};
    co_await innermost;
  }
}

// The coroutines on a kept stack now suspend, and the innermost wait() or pause() throws.
void Fiber::end() {
  if (stack_ != nullptr) {
    abandoned_ = true;
    pause_ = {};
    step();
    abandoned_ = false;
  }
  waits_.clear();
}

bool Fiber::has_spare_stack() { return has_stack_to_lend(false); }

size_t Fiber::stack_left() {
  const size_t room = stack_room();
  if (running_ != nullptr) running_->stack_->note_room(room);
  return room;
}

// A Defect is what passes through a statement's coroutines without being handled.
void Fiber::unwind() { throw Defect(place_of(__FILE__, __LINE__), "a wait has no fiber"); }

Status Fiber::pause(Task<Status> wait) {
  pause_ = std::move(wait);
  stack_->leave();
  if (abandoned_) unwind();
  return std::move(pause_outcome_);
}

}  // namespace quorate::runtime
