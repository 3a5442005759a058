#include "range/eval/proposed_commits.h"

#include <algorithm>

namespace quorate::range {

void ProposedCommits::add(std::shared_ptr<const BatchRequest> batch, Timestamp ts) {
  commits_.push_back({std::move(batch), ts});
}

void ProposedCommits::remove(const BatchRequest& batch) {
  const auto at =
      std::ranges::find(commits_, &batch, [](const Commit& c) { return c.batch.get(); });
  CHECK(at != commits_.end());
  commits_.erase(at);
}

// A commit stays here for a moment after it was applied, and so may a later one have been.
bool ProposedCommits::overlay(BytesView key, std::optional<storage::Version>* version) const {
  for (auto commit = commits_.rbegin(); commit != commits_.rend(); ++commit) {
    if (*version && (*version)->ts >= commit->ts) continue;
    const std::vector<RowWrite>& writes =
        std::get<CommitRequest>(commit->batch->requests[0]).writes;
    const auto write = std::ranges::find(writes, key, &RowWrite::key);
    if (write == writes.end()) continue;
    *version = storage::Version{commit->ts, write->deleted, write->value};
    return true;
  }
  return false;
}

}  // namespace quorate::range
