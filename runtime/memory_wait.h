// Waits in the queue of the memory budget (base/memory_budget.h).
#pragma once

#include "base/memory_account.h"
#include "runtime/cancel.h"
#include "runtime/task.h"

namespace quorate::runtime {

// Returns when the account's statement may grow by `bytes`, or with the token's reason. Call it if
// MemoryAccount::must_wait() says so. The caller must keep the account alive.
Task<Status> wait_for_memory(Executor& executor, MemoryAccount* account, size_t bytes,
                             CancelToken token);
// The same before a transaction begins, if MemoryAccount::must_wait_to_begin() says so.
Task<Status> wait_to_begin(Executor& executor, MemoryAccount* account, CancelToken token);

// Waits if it must, and then holds `bytes`. 53200 if the node has no room for them.
Task<Result<MemoryHold>> wait_and_hold(Executor& executor, MemoryAccount* account, size_t bytes,
                                       CancelToken token);

}  // namespace quorate::runtime
