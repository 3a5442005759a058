#include "runtime/fiber_stack.h"

#include <sys/mman.h>

#include "base/memory.h"
#include "runtime/large_stack.h"
#include "runtime/memory_pressure.h"

#if defined(__SANITIZE_ADDRESS__)
#include <sanitizer/asan_interface.h>
#elif defined(__SANITIZE_THREAD__)
#include <sanitizer/tsan_interface.h>
#endif

namespace quorate::runtime {
namespace {

namespace fcontext = boost::context::detail;

constexpr size_t kStackGuardBytes = 256u << 10;
// What a stack that is not in use may keep.
constexpr size_t kShallowStackBytes = 256u << 10;

}  // namespace

std::unique_ptr<Fiber::Stack> Fiber::Stack::map(size_t bytes, bool vital) {
  if (!vital && !memory_is_to_spare()) return nullptr;
  const auto map = [bytes] {
    return mmap(nullptr, bytes, PROT_READ | PROT_WRITE,
                MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  };
  void* memory = map();
  if (memory == MAP_FAILED) {
    // The allocator may hold free address space, which recovering gives back.
    note_memory_shortage();
    if (vital) memory_internal::draw_on_claims(bytes);
    (void)out_of_memory();
    recover_memory();
    memory = map();
  }
  if (memory == MAP_FAILED) return nullptr;
  madvise(memory, bytes, MADV_NOHUGEPAGE);
  if (mprotect(memory, kStackGuardBytes, PROT_NONE) != 0) {
    munmap(memory, bytes);
    return nullptr;
  }
  // The caller may be in the middle of an expression, and nothing would unmap the memory.
  const AllocationLimit::Lifted lifted;
  register_stack(static_cast<char*>(memory) + kStackGuardBytes, bytes - kStackGuardBytes);
  return std::unique_ptr<Stack>(new Stack(static_cast<char*>(memory), bytes));
}

Fiber::Stack::Stack(char* memory, size_t bytes)
    : memory_(memory),
      bytes_(bytes),
      own_{fcontext::make_fcontext(memory + bytes, bytes, main), this, memory, bytes},
      caller_{.stack = this} {}

Fiber::Stack::~Stack() {
#if defined(__SANITIZE_ADDRESS__)
  ASAN_UNPOISON_MEMORY_REGION(memory_ + bytes_ - kShallowStackBytes, kShallowStackBytes);
#elif defined(__SANITIZE_THREAD__)
  if (own_.identity != nullptr) __tsan_destroy_fiber(own_.identity);
#endif
  munmap(memory_, bytes_);
}

// Each jump names the side that it suspends, and the other side records where that goes on.
void Fiber::Stack::switch_sides(Side* from, Side* to) {
#if defined(__SANITIZE_ADDRESS__)
  __sanitizer_start_switch_fiber(&from->identity, to->bottom, to->size);
#elif defined(__SANITIZE_THREAD__)
  from->identity = __tsan_get_current_fiber();
  if (to->identity == nullptr) to->identity = __tsan_create_fiber(0);
  __tsan_switch_to_fiber(to->identity, 0);
#endif
  const fcontext::transfer_t back = fcontext::jump_fcontext(to->context, from);
  to->context = back.fctx;
#if defined(__SANITIZE_ADDRESS__)
  __sanitizer_finish_switch_fiber(from->identity, &to->bottom, &to->size);
#endif
}

void Fiber::Stack::main(fcontext::transfer_t from) {
  Stack* const stack = static_cast<Side*>(from.data)->stack;
  stack->caller_.context = from.fctx;
#if defined(__SANITIZE_ADDRESS__)
  __sanitizer_finish_switch_fiber(nullptr, &stack->caller_.bottom, &stack->caller_.size);
#endif
  for (;;) {
    stack->work_(stack->argument_);
    stack->leave();
  }
}

void Fiber::Stack::call(void (*work)(void*), void* argument) {
  work_ = work;
  argument_ = argument;
  resume();
}

void Fiber::Stack::leave() { switch_sides(&own_, &caller_); }
void Fiber::Stack::resume() { switch_sides(&caller_, &own_); }

void Fiber::Stack::note_room(size_t bytes) {
  went_deep_ |= bytes < bytes_ - kStackGuardBytes - kShallowStackBytes;
}

void Fiber::Stack::trim() {
  if (std::exchange(went_deep_, false))
    madvise(memory_, bytes_ - kShallowStackBytes, MADV_DONTNEED);
}

void run_with_stack(size_t bytes, const std::function<void()>& work) {
  if (stack_room() >= bytes) return work();
  const auto stack = Fiber::Stack::map((bytes / kStackGuardBytes + 2) * kStackGuardBytes);
  if (stack == nullptr) throw OutOfMemory(out_of_memory());
  std::exception_ptr thrown;
  auto guarded = [&] {
    try {
      work();
    } catch (...) {
      thrown = std::current_exception();
    }
  };
  stack->call([](void* body) { (*static_cast<decltype(guarded)*>(body))(); }, &guarded);
  if (thrown) std::rethrow_exception(thrown);
}

}  // namespace quorate::runtime
