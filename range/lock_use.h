// A range's row locks and the waits for them, as monitoring views show them.
#pragma once

#include "range/api.h"
#include "runtime/executor.h"

namespace quorate::range {

struct LockUse {
  Bytes key;
  LockMode mode = LockMode::kNone;
  TxnId txn;
  NodeId node;
  TxnId blocker = {};  // none: `txn` holds the lock
  NodeId blocker_node = {};
  runtime::Instant since = {};
  runtime::Duration waited{0};
  bool waiting = false;  // false with a blocker: the wait has ended
};

struct LockQuery {
  size_t held_max = 0, waits_max = 0;
  bool past = false;
};

}  // namespace quorate::range
