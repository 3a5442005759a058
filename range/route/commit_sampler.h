// A sample of the commits that this node coordinates, for the allocator.
//
// It takes every commit until it is full, then every second, every fourth, and so on. The
// transaction's id decides, so no rhythm of the clients can bias it.
#pragma once

#include "range/api.h"
#include "range/route/range_cache.h"
#include "range/wire/commit_sample.h"

namespace quorate::range {

class CommitSampler {
 public:
  static constexpr size_t kCommitsMax = 64;
  // A commit that writes more ranges is passed over, and so is a longer prefix.
  static constexpr size_t kRangesMax = 16, kPrefixBytesMax = 128;

  // For each batch that has succeeded. Of a commit's batches, that of its anchor counts.
  void note(const BatchRequest& batch, const RangeCache& ranges);
  // Those since the last call.
  CommitSample take();

 private:
  int halvings_ = 0;
  std::vector<std::pair<int, SampledCommit>> commits_;  // with the halvings that each outlasts
};

}  // namespace quorate::range
