// What ends a wait for table locks, other than getting them.
#pragma once

#include "runtime/sync.h"
#include "values/types/type.h"

namespace quorate::sql::locks {

enum class Cycle : uint8_t {
  kNone,
  kQueueOrder,  // it ends when the waiter goes to the end of the queue
  kDeadlock,    // told to one waiter of the cycle only
};

struct WaitOptions {
  bool nowait = false;
  int64_t timeout_ms = 0;        // 0: none
  int64_t queue_timeout_ms = 0;  // a claim keeps others waiting this long at a time; 0: no limit
  int64_t deadlock_timeout_ms = 1000;
  runtime::CancelToken cancel;
  int32_t pid = 0;
  std::function<runtime::Task<Cycle>()> find_cycle;  // may be empty
  std::function<std::string(Oid)> table_name;        // for NOWAIT's error
};

Status table_deadlock();  // 40P01

// One request's wait.
class LockWait {
 public:
  LockWait(runtime::Executor& executor, const WaitOptions& options);
  LockWait(const LockWait&) = delete;

  const WaitOptions& options() const { return options_; }
  // Ends what is done for the request, with the reason of check().
  runtime::CancelToken token() const { return stop_.token(); }
  // The request has met a lock on that table. 55P03 with NOWAIT. From now on the timeout counts.
  Status blocked_on(Oid table);
  // 57014, 55P03 or 40P01.
  Status check() const { return token().status(); }
  // Whether to go to the end of the queue; once for each cycle.
  bool must_give_way() { return std::exchange(gives_way_, false); }
  // When to look again: soon at first, later less often.
  runtime::Instant next_look() const;

 private:
  runtime::Task<void> stop_after(runtime::Instant when);
  runtime::Task<void> watch_for_cycles();

  runtime::Executor& executor_;
  const WaitOptions& options_;
  const runtime::Instant began_;
  runtime::CancelSource stop_;
  bool blocked_ = false, gives_way_ = false;
  runtime::TaskScope scope_;  // last: its tasks use the rest
};

}  // namespace quorate::sql::locks
