#include "range/route/commit_sampler.h"

#include <algorithm>
#include <bit>
#include <map>
#include <utility>

namespace quorate::range {
namespace {

// At least n for one transaction in 2^n. Below 32.
int halvings_outlasted(TxnId id) {
  return std::min(31, std::countl_zero((id.high + id.low) * 0x9e3779b97f4a7c15));
}

// For each leading value, the indexes in which it leads a key, and whether that key is written.
using IndexesByValue = std::map<BytesView, std::map<BytesView, bool>>;

// A write counts twice. So the tenant of a transfer is the one whose rows it changes most.
const IndexesByValue::value_type& commonest_value(const IndexesByValue& values) {
  return *std::ranges::max_element(values, {}, [](const auto& entry) {
    size_t score = 0;
    for (const auto& [index, written] : entry.second) score += written ? 2 : 1;
    return score;
  });
}

SampledCommit describe_commit(const std::vector<TouchedKey>& keys, const LeadOfKey& plain) {
  SampledCommit commit;
  std::map<BytesView, SampledIndex> indexes;
  IndexesByValue values;
  for (const auto& [key, range] : keys) {
    const bool written = static_cast<bool>(range);
    if (written) commit.ranges.push_back(range);
    const BytesView index = index_part(key);
    if (index.empty()) continue;
    const KeyLead lead = lead_of(key, plain);
    indexes[index].written |= written;
    indexes[index].keyless = lead.is_row_id;
    if (lead.bytes > 0 && !lead.is_row_id)
      values[BytesView(key).substr(index.size(), lead.bytes - index.size())][index] |= written;
  }
  std::ranges::sort(commit.ranges);
  commit.ranges.erase(std::unique(commit.ranges.begin(), commit.ranges.end()), commit.ranges.end());
  if (values.empty()) return commit;
  const auto& [tenant, led] = commonest_value(values);
  const BytesView first = led.begin()->first;
  commit.prefix = Bytes(first).append(tenant);
  for (auto& [prefix, index] : indexes) {
    if (prefix == first || !plain) continue;
    index.prefix = prefix;
    index.has_tenant = led.contains(prefix);
    commit.others.push_back(std::move(index));
  }
  return commit;
}

}  // namespace

bool CommitSampler::wants(TxnId txn) const {
  return halvings_outlasted(txn) >= halvings_.load(std::memory_order_relaxed);
}

void CommitSampler::note(TxnId txn, std::vector<TouchedKey> keys) {
  const MutexLock lock(&mutex_);
  if (!wants(txn)) return;
  commits_.emplace_back(halvings_outlasted(txn), std::move(keys));
  while (commits_.size() > kCommitsMax) {
    ++halvings_;
    std::erase_if(commits_, [this](const auto& c) { return c.first < halvings_; });
  }
}

CommitSample CommitSampler::take(const LeadOfKey& plain) {
  CommitSample sample;
  decltype(commits_) commits;
  {
    const MutexLock lock(&mutex_);
    sample.weight = uint64_t{1} << halvings_.exchange(0);
    commits.swap(commits_);
  }
  for (const auto& [outlasts, keys] : commits) {
    SampledCommit commit = describe_commit(keys, plain);
    if (commit.ranges.size() <= kRangesMax) sample.commits.push_back(std::move(commit));
  }
  return sample;
}

}  // namespace quorate::range
