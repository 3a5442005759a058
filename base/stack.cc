#include "base/stack.h"

#include <pthread.h>

#include <map>

#include "base/defect.h"

namespace quorate {
namespace {

thread_local constinit StackInfo stack_of_thread, unknown_stack;

// By the address behind their end.
std::map<uintptr_t, StackInfo>& stacks_of_fibers() {
  thread_local struct Known {
    ~Known() { stack_internal::last = &stack_internal::none; }
    std::map<uintptr_t, StackInfo> stacks;
  } known;
  return known.stacks;
}

void read_stack_of_thread() {
  pthread_attr_t attributes;
  if (pthread_getattr_np(pthread_self(), &attributes) != 0) return;
  void* low = nullptr;
  pthread_attr_getstack(&attributes, &low, &stack_of_thread.size);
  stack_of_thread.low = reinterpret_cast<uintptr_t>(low);
  pthread_attr_destroy(&attributes);
}

}  // namespace

// Allocates nothing by operator new, which calls it.
StackInfo& stack_internal::find(uintptr_t frame) {
  if (stack_of_thread.size == 0) read_stack_of_thread();
  if (frame - stack_of_thread.low < stack_of_thread.size) return *(last = &stack_of_thread);
  const auto fiber = stacks_of_fibers().upper_bound(frame);
  if (fiber == stacks_of_fibers().end() || fiber->second.low > frame) return unknown_stack;
  return *(last = &fiber->second);
}

void register_stack(const void* low, size_t size) {
  auto& stacks = stacks_of_fibers();
  const StackInfo added{.low = reinterpret_cast<uintptr_t>(low), .size = size};
  stack_internal::last = &stack_internal::none;
  auto old = stacks.upper_bound(added.low);
  while (old != stacks.end() && old->second.low < added.low + size) old = stacks.erase(old);
  stacks.emplace(added.low + size, added);
}

Status too_deep() {
  return resource_exhausted("stack depth limit exceeded", sqlstate::kStatementTooComplex);
}

void stack_internal::refuse() { throw Refusal(too_deep()); }

}  // namespace quorate
