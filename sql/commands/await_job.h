// A statement waits for the job that it has created (sql/jobs/job_table.h).
#pragma once

#include "sql/commands/command_context.h"

namespace quorate::sql::commands {

// The job's result or error. Tells its progress in notices. Cancelling the statement, also by its
// timeout, cancels the job. The end of the connection does not.
// The session holds no transaction and no catalog.
runtime::Task<Result<Bytes>> await_job(CommandContext call, uint64_t id);

}  // namespace quorate::sql::commands
