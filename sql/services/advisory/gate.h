// The gate of an advisory lock is a named lock of txn/ (safety: advisory-gate).
//
// A transaction holds the advisory lock by holding its gate, if it has then found no claim in the
// lock's queue. A session whose claim is granted holds the lock once it has passed the gate.
#pragma once

#include "sql/services/advisory/session_locks.h"

namespace quorate::sql {
class SessionContext;
}

namespace quorate::sql::advisory {

enum class Gate : uint8_t {
  kClosed,  // another transaction holds it, and the caller does not wait
  kHeld,    // by the session's transaction, to its end
  kPassed,  // it was free, and is so again
};

bool may_hold_gates(const SessionContext& session);
// Afterwards the node knows the schema changes of the lock's last holder, unless that has failed.
runtime::Task<Result<Gate>> enter_gate(SessionContext* session, SessionLocks::Request request,
                                       bool waits, bool wants_to_hold);

}  // namespace quorate::sql::advisory
