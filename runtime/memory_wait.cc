#include "runtime/memory_wait.h"

#include <absl/cleanup/cleanup.h>

#include "base/mark.h"
#include "base/memory_budget.h"
#include "runtime/sync.h"

namespace quorate::runtime {
namespace {

constexpr Duration kSimulatedMemoryWait = std::chrono::milliseconds(20);

Task<Status> wait_in_queue(Executor* executor, MemoryAccount* account, size_t bytes, bool has_begun,
                           CancelToken token) {
  MARK("runtime: a statement waits for memory");
  // The simulator's nodes share no budget.
  if (account->simulates_pressure()) {
    Task<Status> sleeping = sleep_for(*executor, kSimulatedMemoryWait, token);
    co_return co_await sleeping;
  }
  const auto admitted = std::make_shared<Event>(*executor);
  MemoryBudget::Request request;
  request.account = account;
  request.bytes = bytes;
  request.has_begun = has_begun;
  request.admitted = [executor, event = std::weak_ptr<Event>(admitted)] {
    executor->post([event] {
      if (const std::shared_ptr<Event> alive = event.lock()) alive->set();
    });
  };
  if (account->budget().enqueue(&request)) co_return Status();
  const absl::Cleanup leave = [&request] { request.account->budget().withdraw(&request); };
  Task<Status> waiting = admitted->wait(token);
  co_return co_await waiting;
}

}  // namespace

Task<Status> wait_for_memory(Executor& executor, MemoryAccount* account, size_t bytes,
                             CancelToken token) {
  return wait_in_queue(&executor, account, bytes, true, std::move(token));
}

Task<Status> wait_to_begin(Executor& executor, MemoryAccount* account, CancelToken token) {
  return wait_in_queue(&executor, account, 0, false, std::move(token));
}

Task<Result<MemoryHold>> wait_and_hold(Executor& executor, MemoryAccount* account, size_t bytes,
                                       CancelToken token) {
  // A write takes a turn even before anybody waits, so that those who come later know of it.
  const MemoryBudget& budget = account->budget();
  if (account->must_wait(bytes) || (budget.is_tight() && budget.counts().waiting == 0)) {
    Task<Status> waiting = wait_for_memory(executor, account, bytes, token);
    CO_RETURN_IF_ERROR(co_await waiting);
  }
  CO_RETURN_IF_ERROR(account->check_node(bytes));
  co_return MemoryHold(account, bytes);
}

}  // namespace quorate::runtime
