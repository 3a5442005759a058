// DETAIL and HINT of the errors that other transactions and lost nodes cause.
#pragma once

#include "base/status.h"
#include "runtime/task.h"

namespace quorate::sql {

class SessionContext;

// For an error that goes to the client, after its transaction has released its locks.
runtime::Task<Status> explain_error(SessionContext* session, Status error);

}  // namespace quorate::sql
