#include "range/route/commit_sampler.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "range/interleaving.h"

namespace quorate::range {
namespace {

// At least n for one transaction in 2^n. Below 32.
int halvings_outlasted(TxnId id) {
  return std::min(31, std::countl_zero((id.high + id.low) * 0x9e3779b97f4a7c15));
}

// Empty if one is not known, or if there are too many.
std::vector<RangeId> ranges_of_commit(RangeId anchor, const CommitRequest& commit,
                                      const RangeCache& cache) {
  std::vector<RangeId> ranges{anchor};
  for (const CommitPart& part : commit.others)
    if (!part.writes.empty() || !part.locked_reads.empty()) ranges.push_back(part.range);
  const RangeDescriptor* range = nullptr;
  for (const Bytes& key : commit.all_keys) {
    if (range != nullptr && range->span.contains(key)) continue;
    range = cache.by_key(key);
    if (range == nullptr) return {};
    if (range->id != anchor) ranges.push_back(range->id);
  }
  if (ranges.size() > CommitSampler::kRangesMax) return {};
  std::ranges::sort(ranges);
  return ranges;
}

}  // namespace

void CommitSampler::note(const BatchRequest& batch, const RangeCache& ranges) {
  const auto* commit = std::get_if<CommitRequest>(&batch.requests.front());
  if (commit == nullptr || commit->kind == CommitKind::kStage) return;
  const int outlasts = halvings_outlasted(batch.txn.id);
  if (outlasts < halvings_) return;
  SampledCommit sampled{ranges_of_commit(batch.range, *commit, ranges)};
  if (sampled.ranges.empty()) return;
  const BytesView prefix = keys::through_prefix(batch.txn.anchor);
  if (prefix.size() <= kPrefixBytesMax) sampled.prefix = prefix;
  commits_.emplace_back(outlasts, std::move(sampled));
  while (commits_.size() > kCommitsMax) {
    ++halvings_;
    std::erase_if(commits_, [this](const auto& c) { return c.first < halvings_; });
  }
}

CommitSample CommitSampler::take() {
  CommitSample sample{.weight = uint64_t{1} << std::exchange(halvings_, 0)};
  for (auto& [outlasts, commit] : commits_) sample.commits.push_back(std::move(commit));
  commits_.clear();
  return sample;
}

}  // namespace quorate::range
