#include "runtime/fiber.h"

#include <setjmp.h>
#include <sys/mman.h>
#include <ucontext.h>

#include <algorithm>
#include <vector>

#include "base/defect.h"
#include "base/memory.h"
#include "runtime/large_stack.h"
#include "runtime/memory_pressure.h"
#include "runtime/pausable.h"

#if defined(__SANITIZE_ADDRESS__)
#include <sanitizer/asan_interface.h>
#elif defined(__SANITIZE_THREAD__)
#include <sanitizer/tsan_interface.h>
#endif

// _longjmp() under a name that _FORTIFY_SOURCE leaves alone: it would refuse another stack.
extern "C" [[noreturn]] void quorate_plain_longjmp(jmp_buf, int) __asm__("_longjmp");

namespace quorate::runtime {

struct Fiber::State {
  struct Side {
    ucontext_t context;
    const void* bottom = nullptr;  // these three are for the sanitizers
    size_t size = 0;
    void* identity = nullptr;
  };
  std::function<void()> body;
  char* stack = nullptr;
  Side own, caller;
  task_internal::PromiseBase* awaited = nullptr;
  std::exception_ptr thrown;
  bool done = false, abandoned = false, went_deep = false;
  State* outer = nullptr;        // what it runs on, if that is a fiber
  Pausable* pausable = nullptr;  // whose stack this is, where it is not a Fiber's
};

namespace {

constexpr size_t kStackGuardBytes = 256u << 10;
// A thread keeps a few stacks of which little was used.
constexpr size_t kSpareStacksMax = 64, kShallowStackBytes = 256u << 10;

// Under a limit a stack that is kept takes its whole size from all statements, for good.
size_t spare_stacks_max() { return address_space_is_limited() ? 0 : kSpareStacksMax; }

struct SpareStacks {
  std::vector<char*> stacks;
  ~SpareStacks() {
    for (char* stack : stacks) munmap(stack, Fiber::kStackBytes);
  }
};
thread_local SpareStacks spare_stacks;
thread_local Fiber::State* running_fiber = nullptr;

// `vital`: a session would end without it.
char* map_stack(size_t bytes, bool vital = false) {
  if (!vital && !memory_is_to_spare()) return nullptr;
  const auto map = [bytes] {
    return mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  };
  void* stack = map();
  if (stack == MAP_FAILED) {
    // The allocator may hold free address space, which recovering gives back.
    note_memory_shortage();
    if (vital) memory_internal::draw_on_claims(bytes);
    (void)out_of_memory();
    recover_memory();
    stack = map();
  }
  if (stack == MAP_FAILED) return nullptr;
  madvise(stack, bytes, MADV_NOHUGEPAGE);
  if (mprotect(stack, kStackGuardBytes, PROT_NONE) != 0) {
    munmap(stack, bytes);
    return nullptr;
  }
  register_stack(static_cast<char*>(stack) + kStackGuardBytes, bytes - kStackGuardBytes);
  return static_cast<char*>(stack);
}

char* take_stack(bool vital = false) {
  if (spare_stacks.stacks.empty()) return map_stack(Fiber::kStackBytes, vital);
  char* stack = spare_stacks.stacks.back();
  spare_stacks.stacks.pop_back();
  return stack;
}

void switch_stack(Fiber::State::Side* from, Fiber::State::Side* to,
                  [[maybe_unused]] bool for_good = false) {
#if defined(__SANITIZE_ADDRESS__)
  __sanitizer_start_switch_fiber(for_good ? nullptr : &from->identity, to->bottom, to->size);
#elif defined(__SANITIZE_THREAD__)
  from->identity = __tsan_get_current_fiber();
  if (to->identity == nullptr) to->identity = __tsan_create_fiber(0);
  __tsan_switch_to_fiber(to->identity, 0);
#endif
  swapcontext(&from->context, &to->context);
#if defined(__SANITIZE_ADDRESS__)
  __sanitizer_finish_switch_fiber(from->identity, &to->bottom, &to->size);
#endif
}

void fiber_main() {
  Fiber::State* s = running_fiber;
#if defined(__SANITIZE_ADDRESS__)
  __sanitizer_finish_switch_fiber(nullptr, &s->caller.bottom, &s->caller.size);
#endif
  try {
    s->body();
  } catch (...) {
    s->thrown = std::current_exception();
  }
  s->done = true;
  switch_stack(&s->own, &s->caller, true);
}

void enter_fiber(Fiber::State* s) {
  s->outer = std::exchange(running_fiber, s);
  switch_stack(&s->caller, &s->own);
  running_fiber = s->outer;
}

// Apart, because getcontext() counts as returning twice.
[[gnu::noinline]] void read_context(ucontext_t* context) { getcontext(context); }

}  // namespace

bool task_internal::wait_on_fiber(PromiseBase* awaited) {
  Fiber::State* const s = running_fiber;
  if (s == nullptr || s->abandoned) return false;
  if (s->pausable != nullptr) {
    s->pausable->waits_.push_back({awaited, awaited->continuation});
    awaited->continuation = std::noop_coroutine();
    return false;
  }
  s->awaited = awaited;
  switch_stack(&s->own, &s->caller);
  return !s->abandoned;
}

void run_with_stack(size_t bytes, const std::function<void()>& work) {
  if (stack_room() >= bytes) return work();
  bytes = (bytes / kStackGuardBytes + 2) * kStackGuardBytes;
  Fiber::State s;
  s.body = work;
  s.stack = map_stack(bytes);
  if (s.stack == nullptr) throw OutOfMemory(out_of_memory());
  read_context(&s.own.context);
  s.own.bottom = s.own.context.uc_stack.ss_sp = s.stack;
  s.own.size = s.own.context.uc_stack.ss_size = bytes;
  makecontext(&s.own.context, fiber_main, 0);
  enter_fiber(&s);
#if defined(__SANITIZE_ADDRESS__)
  ASAN_UNPOISON_MEMORY_REGION(s.stack + bytes - kShallowStackBytes, kShallowStackBytes);
#elif defined(__SANITIZE_THREAD__)
  __tsan_destroy_fiber(s.own.identity);
#endif
  munmap(s.stack, bytes);
  if (s.thrown) std::rethrow_exception(s.thrown);
}

Fiber::Fiber(std::function<void()> body) : state_(std::make_unique<State>()) {
  State& s = *state_;
  s.body = std::move(body);
  s.stack = take_stack();
  if (s.stack == nullptr) return;
  read_context(&s.own.context);
  s.own.bottom = s.own.context.uc_stack.ss_sp = s.stack;
  s.own.size = s.own.context.uc_stack.ss_size = kStackBytes;
  makecontext(&s.own.context, fiber_main, 0);
}

Fiber::~Fiber() {
  State& s = *state_;
  if (s.stack == nullptr) return;
  // The coroutines on the stack now suspend, and the innermost wait() throws.
  s.abandoned = true;
  if (s.awaited != nullptr && !s.done) enter_fiber(&s);
#if defined(__SANITIZE_ADDRESS__)
  ASAN_UNPOISON_MEMORY_REGION(s.stack + kStackBytes - kShallowStackBytes, kShallowStackBytes);
#elif defined(__SANITIZE_THREAD__)
  if (s.own.identity != nullptr) __tsan_destroy_fiber(s.own.identity);
#endif
  if (s.went_deep || spare_stacks.stacks.size() >= spare_stacks_max())
    munmap(s.stack, kStackBytes);
  else
    spare_stacks.stacks.push_back(s.stack);
}

bool Fiber::valid() const { return state_->stack != nullptr; }

bool Fiber::run() {
  enter_fiber(state_.get());
  if (state_->thrown) std::rethrow_exception(state_->thrown);
  return state_->done;
}

Fiber::Ready Fiber::ready() const { return {state_->awaited}; }

bool Fiber::inside() { return running_fiber != nullptr && running_fiber->pausable == nullptr; }

size_t Fiber::stack_left() {
  const auto left =
      static_cast<size_t>(static_cast<char*>(__builtin_frame_address(0)) - running_fiber->stack);
  running_fiber->went_deep |= left < kStackBytes - kShallowStackBytes;
  return left;
}

// A Defect is what passes through a statement's coroutines without being handled.
void Fiber::unwind() {
  // On a Pausable's stack the wait has been noted, and its task is about to go.
  if (running_fiber != nullptr && running_fiber->pausable != nullptr)
    running_fiber->pausable->forget_new_waits();
  throw Defect(place_of(__FILE__, __LINE__), "a wait has no fiber");
}

Fiber::Outside::Outside() : left_(std::exchange(running_fiber, nullptr)) {}
Fiber::Outside::~Outside() { running_fiber = left_; }

// --- Pausable ---

// Runs Pausable::main() for as long as it lives.
struct Pausable::Stack {
  explicit Stack(char* memory) {
    state.stack = memory;
    read_context(&state.own.context);
    state.own.bottom = state.own.context.uc_stack.ss_sp = memory;
    state.own.size = state.own.context.uc_stack.ss_size = Fiber::kStackBytes;
    makecontext(&state.own.context, Pausable::main, 0);
  }
  ~Stack() {
#if defined(__SANITIZE_ADDRESS__)
    ASAN_UNPOISON_MEMORY_REGION(state.stack + Fiber::kStackBytes - kShallowStackBytes,
                                kShallowStackBytes);
#elif defined(__SANITIZE_THREAD__)
    if (state.own.identity != nullptr) __tsan_destroy_fiber(state.own.identity);
#endif
    munmap(state.stack, Fiber::kStackBytes);
  }
  Stack(const Stack&) = delete;

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  void enter() { switch_stack(&state.caller, &state.own); }
  void leave() { switch_stack(&state.own, &state.caller); }
#else
  // Most statements come here, and swapcontext() makes a system call.
  [[gnu::noinline]] void enter() {
    Stack* volatile const self = this;
    if (_setjmp(caller) != 0) return;
    if (std::exchange(self->started, true)) quorate_plain_longjmp(self->own, 1);
    setcontext(&self->state.own.context);
  }
  [[gnu::noinline]] void leave() {
    Stack* volatile const self = this;
    if (_setjmp(own) == 0) quorate_plain_longjmp(self->caller, 1);
  }
  jmp_buf own, caller;
  bool started = false;
#endif

  Fiber::State state;
  Fiber::State* innermost = &state;  // where it goes on
};

namespace {

constexpr size_t kLentStacksKept = 4;
// Under a limit: what one statement that pauses needs.
size_t lent_stacks_kept() { return address_space_is_limited() ? 2 : kLentStacksKept; }
constexpr size_t kUsualWaitDepth = 32;

thread_local std::vector<std::unique_ptr<Pausable::Stack>> stacks_to_lend;

bool has_stack_to_lend(bool vital = false) {
  if (!stacks_to_lend.empty()) return true;
  stacks_to_lend.reserve(kLentStacksKept);
  char* const memory = take_stack(vital);
  if (memory != nullptr) stacks_to_lend.push_back(std::make_unique<Pausable::Stack>(memory));
  return memory != nullptr;
}

}  // namespace

Pausable::Pausable() { waits_.reserve(kUsualWaitDepth); }

void Pausable::main() {
  Stack* const stack = running_fiber->pausable->stack_;
#if defined(__SANITIZE_ADDRESS__)
  __sanitizer_finish_switch_fiber(nullptr, &stack->state.caller.bottom, &stack->state.caller.size);
#endif
  for (;;) {
    stack->state.pausable->advance();
    stack->leave();
  }
}

// Each coroutine that ends comes back here, and we resume its awaiter. So we always know the
// innermost one, whatever it awaits.
void Pausable::advance() {
  for (;;) {
    if (begin_ != nullptr) {
      old_waits_ = 0;
      std::exchange(begin_, nullptr)(task_);
    } else {
      const std::coroutine_handle<> awaiter = waits_.back().awaiter;
      waits_.pop_back();
      old_waits_ = waits_.size();
      awaiter.resume();
    }
    std::reverse(waits_.begin() + static_cast<ptrdiff_t>(old_waits_), waits_.end());
    if (abandoned_ || waits_.empty() || waits_.back().awaited->stage != task_internal::Stage::kDone)
      return;
  }
}

bool Pausable::step() {
  if (stack_ == nullptr) {
    // Only at the thread's first step: nothing pauses without leaving a stack behind.
    if (!has_stack_to_lend(true)) throw std::bad_alloc();
    stack_ = stacks_to_lend.back().release();
    stacks_to_lend.pop_back();
    stack_->state.pausable = this;
    stack_->innermost = &stack_->state;
  }
  Fiber::State* const outer = std::exchange(running_fiber, stack_->innermost);
  stack_->enter();
  running_fiber = outer;
  if (pause_.valid()) return false;
  std::unique_ptr<Stack> free(std::exchange(stack_, nullptr));
  if (stacks_to_lend.size() < lent_stacks_kept()) stacks_to_lend.push_back(std::move(free));
  return waits_.empty();
}

Task<void> Pausable::ready() {
  if (pause_.valid()) {
    Task<Status> wait = std::move(pause_);
    pause_outcome_ = co_await wait;
  } else {
    const Fiber::Ready innermost{waits_.back().awaited};
    co_await innermost;
  }
}

void Pausable::end() {
  if (stack_ != nullptr) {
    abandoned_ = true;
    pause_ = {};
    step();
    abandoned_ = false;
  }
  waits_.clear();
}

bool Pausable::can_pause() const {
  const Fiber::State* s = running_fiber;
  while (s != nullptr && s->pausable == nullptr && !s->abandoned) s = s->outer;
  return s != nullptr && s->pausable == this && !abandoned_ && has_stack_to_lend();
}

Status Pausable::pause(Task<Status> wait) {
  pause_ = std::move(wait);
  stack_->innermost = running_fiber;
  stack_->leave();
  if (abandoned_) throw Defect(place_of(__FILE__, __LINE__), "a paused task is destroyed");
  return std::move(pause_outcome_);
}

}  // namespace quorate::runtime
