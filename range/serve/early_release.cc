#include "range/serve/early_release.h"

#include "base/mark.h"
#include "range/eval/latch_plan.h"

namespace quorate::range {

bool wants_early_release(Lease& lease, const BatchRequest& batch) {
  const CommitRequest* commit = plain_commit_of(batch);
  return commit != nullptr && commit->releases_early && !lease.context.engine().write_stalled();
}

void release_early(Lease& lease, const std::shared_ptr<const BatchRequest>& batch,
                   Latches::Guard& guard, Timestamp commit_ts) {
  MARK("range: a commit releases its lock early");
  lease.state.proposed.add(batch, commit_ts);
  lease.latches.let_follow(guard);
  lease.state.unlock(batch->txn.id);
}

}  // namespace quorate::range
