// Tells the node's sampler what a commit touches, if it wants this one
// (range/route/commit_sampler.h).
#pragma once

#include "txn/commit/commit_work.h"
#include "txn/range_sender.h"

namespace quorate::txn {

void sample_commit(RangeSender& sender, TxnId txn, const CommitWork& work);

}  // namespace quorate::txn
