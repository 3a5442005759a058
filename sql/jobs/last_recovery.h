// `cluster recover` may lose commits in one range, and keep the progress that a job has recorded in
// another. So a job must not build on what it wrote before a recovery (safety: recover-marked).
#pragma once

#include "txn/transaction.h"

namespace quorate::sql {

// A time after all commits that a recovery may have lost, or zero if there has been no recovery.
runtime::Task<Result<Timestamp>> last_recovery(txn::Client* client, runtime::CancelToken cancel);

}  // namespace quorate::sql
