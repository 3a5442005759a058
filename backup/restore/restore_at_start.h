// `quorate start --restore-from`. All nodes of a new cluster try to start the job. One succeeds, and
// all wait for it, also after a restart.
#pragma once

#include "backup/context.h"
#include "sql/context/backups.h"
#include "sql/jobs/job_runner.h"

namespace quorate::backup {

// Returns when this node has the restored catalog: at once, and without a look at the backup, if the
// cluster has ever finished a restore. After an error, another call starts another job.
// Without `may_start` it leaves the start to other nodes.
runtime::Task<Status> restore_at_start(const Context* context, sql::JobRunner* jobs,
                                       const sql::RestoreRequest* request, bool may_start,
                                       runtime::CancelToken cancel);

// For a node without --restore-from: why it must refuse clients, or empty. It must while a job of that
// flag has not published the catalog. A cluster without user objects also waits for the next job after
// one has failed, and for the first if another node has `announced` it.
runtime::Task<Result<std::string>> awaited_restore(const Context* context, bool announced,
                                                   runtime::CancelToken cancel);

// For a node with --restore-from that wants to join: kFailedPrecondition if its start would fail
// because this cluster has data of its own. It would stay behind as a dead member.
runtime::Task<Status> check_restore_at_start(const Context* context);

}  // namespace quorate::backup
