// What a session learns of the cluster's other sessions, and how it signals them.
//
// The functions use what the statement has last read from pg_stat_activity or pg_locks, and ask the
// cluster only if it has read neither.
#pragma once

#include "sql/services/services.h"

namespace quorate::sql {

// With who blocks whom, where `request` asks for the sessions.
runtime::Task<ActivityPtr> gather_activity(SessionServices* services, ActivityRequest request);
// The same as the work of a function of type void.
runtime::Task<Result<Datum>> ask_cluster(SessionServices* services, ActivityRequest request);

// Terminates the cluster's sessions in the database of this name. It checks no privileges, and does
// not wait until they have ended.
runtime::Task<void> terminate_sessions_in(SessionServices* services, std::string database);

}  // namespace quorate::sql
