// A reader may want a moment that this cluster's continuous backup has not listed yet: one of the
// present period or, while nothing changes, of the last minute.
#pragma once

#include "backup/context.h"

namespace quorate::backup {

// Asks the job that writes `folder` to list `moment` now, and waits up to 15 s for that, unless the
// job is paused or the moment is to come. Gives the job's id, or 0 if this cluster has no such job.
runtime::Task<Result<uint64_t>> let_backup_catch_up(const Context* context, std::string folder,
                                                    Timestamp moment, runtime::CancelToken cancel);

}  // namespace quorate::backup
