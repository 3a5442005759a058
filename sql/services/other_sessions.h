// What a session learns of the cluster's other sessions, and how it signals them.
//
// The functions use what the statement has last read from pg_stat_activity or pg_locks, and ask the
// cluster only if it has read neither.
#pragma once

#include "sql/services/services.h"

namespace quorate::sql {

// With who blocks whom, where `request` asks for the sessions.
runtime::Task<ActivityPtr> gather_activity(SessionServices* services, ActivityRequest request);
// The same of all live nodes, or an error. The client gets a warning for each node that is down.
runtime::Task<Result<ActivityPtr>> gather_whole_activity(SessionServices* services,
                                                         ActivityRequest request);
// The same as the work of a function of type void.
runtime::Task<Result<Datum>> ask_cluster(SessionServices* services, ActivityRequest request);

// The other sessions in the database of this name, on the nodes that answer.
runtime::Task<std::vector<SessionRow>> sessions_in(SessionServices* services, std::string database);
// Terminates them, and does not wait until they have ended. It terminates none and fails with 42501
// unless pg_terminate_backend() would be allowed for each.
runtime::Task<Status> terminate_sessions_in(SessionServices* services, std::string database);

}  // namespace quorate::sql
