// The gate of an advisory lock is a named lock of txn/ (safety: advisory-gate).
//
// A transaction holds the advisory lock by holding its gate, if it has then found no claim in the
// lock's queue. A session whose claim is granted holds the lock once it has passed the gate, unless it
// then finds that the gate's last holder has claimed the lock too.
#pragma once

#include "sql/services/advisory/session_locks.h"

namespace quorate::sql {
class SessionContext;
}

namespace quorate::sql::advisory {

enum class Gate : uint8_t {
  kClosed,     // another transaction holds it, and the caller does not wait
  kHeld,       // by the session's transaction, to its end
  kPassed,     // it was free, and is so again
  kOvertaken,  // the same, but another claim has been granted beside the caller's
};

bool may_hold_gates(const SessionContext& session);
// 40001 if the session's transaction has held the gate and lost it.
runtime::Task<Result<OwnGate>> prove_gate(SessionContext* session, LockName name);
// These two lock the gate. Afterwards the node knows the schema changes of the lock's last holder,
// unless that has failed.
runtime::Task<Result<Gate>> hold_gate(SessionContext* session, SessionLocks::Request request,
                                      bool waits);
runtime::Task<Result<Gate>> pass_gate(SessionContext* session, LockName name, Claim granted,
                                      OwnGate own, bool waits);

}  // namespace quorate::sql::advisory
