// quorate.max_staleness: the node chooses a recent moment that its own replicas serve, and the
// transaction reads as of it.
//
// Only its plan tells whether a statement may do so. But a node that is cut off has no lease to plan
// under. So the moment is proposed first, the statement is made without a lease or table locks, and then
// the moment is confirmed or withdrawn. It is final once the transaction of txn/ has begun.
#pragma once

#include "range/api.h"
#include "runtime/task.h"
#include "sql/plan/cached_statement.h"

namespace quorate::sql {

class SessionContext;

// Does nothing unless the next statement begins a read-only block's snapshot, or is outside of any.
void propose_stale(SessionContext& session);
// Does nothing unless a moment is proposed.
void withdraw_stale(SessionContext& session);
// Before the statement runs. Null: it could not be made. False: make it again, by another catalog.
bool confirm_stale(SessionContext& session, const CachedStatement* statement);
// Preparer::make_statement(), confirmed.
runtime::Task<Result<StatementRef>> make_confirmed(SessionContext* session, ParsedStatement parsed,
                                                   std::vector<Type> params);

// Closing pushes writers, so only a session with the setting makes its node follow ranges.
range::ReadFrom past_read_from(const SessionContext& session);

}  // namespace quorate::sql
