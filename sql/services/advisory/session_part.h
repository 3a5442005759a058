// Advisory locks in a session: the pg_advisory_ functions, and their rows in pg_locks.
#pragma once

#include "sql/services/advisory/lock_store.h"
#include "sql/services/services.h"
#include "values/functions/registry.h"

namespace quorate::sql::advisory {

std::span<const FunctionInfo> functions();

// Takes a session-level lock for another service, whose names are in database 0. False if somebody
// else holds it for that long. pg_advisory_unlock_all() leaves it alone.
runtime::Task<Result<bool>> lock_within(SessionServices* services, LockName name,
                                        int64_t timeout_ms);

// Of the whole cluster. kUnavailable after `timeout`.
runtime::Task<Result<Queues>> queues_within(SessionContext* session, runtime::Duration timeout);
// Leaves them out, with a warning, where their range does not answer.
runtime::Task<Result<std::vector<AdvisoryLockRow>>> list_locks(SessionServices* services);

}  // namespace quorate::sql::advisory
