// Who waits for a session's locks.
#pragma once

#include "sql/session/session_functions.h"

namespace quorate::sql {

// Whether a transaction that began before that time, and so holds a version of the catalog from
// before it, waits for a row lock of the session, directly or through other sessions.
runtime::Task<bool> blocks_older_transaction(SessionWorld* session, Timestamp before);

}  // namespace quorate::sql
