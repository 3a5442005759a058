#include "range/allocator/commit_table.h"

#include <algorithm>

#include "range/key_lead.h"

namespace quorate::range {
namespace {

using FractionalSeconds = std::chrono::duration<double>;

constexpr FractionalSeconds kCommitMemory{10};
// Of a node's capacity, at the cost of a request each: 20 commits a second.
constexpr double kFrequentShare = 0.001;
constexpr double kSamplesLeast = 12, kSamplesForgotten = 0.3;
// Of the commits of each of two ranges. So a range that everybody writes joins nobody.
constexpr double kTiedShare = 0.3;
// A tie holds down to this part of what it needs to begin.
constexpr double kTieLeniency = 0.5;

// Like std::erase_if(), for a `keeps` that changes the value.
template <class Map, class Keeps>
void keep_values(Map& map, Keeps keeps) {
  for (auto it = map.begin(); it != map.end();)
    it = keeps(it->second) ? std::next(it) : map.erase(it);
}

// The prefix of the user's index that a border cuts; empty: none.
Bytes index_cut_at(BytesView border) {
  const BytesView index = border.starts_with(keys::kTablePrefix) ? index_part(border) : BytesView();
  return Bytes(index.size() < border.size() ? index : BytesView());
}

}  // namespace

void CommitTable::Count::add(uint64_t weight) {
  commits += static_cast<double>(weight);
  ++samples;
}

bool CommitTable::Count::fade(double factor) {
  commits *= factor;
  samples *= factor;
  return samples >= kSamplesForgotten;
}

CommitTable::CommitTable(const PlacementOptions& options)
    : commits_least_(kFrequentShare * options.cores * (kCommitMemory / options.request_cost)) {}

void CommitTable::add(const CommitSample& sample) {
  for (const SampledCommit& commit : sample.commits) {
    for (const RangeId a : commit.ranges) {
      ranges_[a].add(sample.weight);
      for (const RangeId b : commit.ranges) {
        if (a < b && (pairs_.size() < kEntriesMax || pairs_.contains({a, b})))
          pairs_[{a, b}].count.add(sample.weight);
      }
    }
  }
}

bool CommitTable::is_frequent(const Count& count, double leniency) const {
  return count.samples >= leniency * kSamplesLeast && count.commits >= leniency * commits_least_;
}

void CommitTable::age(runtime::Duration elapsed) {
  const double factor = kCommitMemory / (kCommitMemory + elapsed);
  const auto fade = [factor](Count& count) { return count.fade(factor); };
  keep_values(ranges_, fade);
  keep_values(pairs_, [&](Pair& pair) { return fade(pair.count); });
  groups_ = {};
  for (auto& [ids, pair] : pairs_) {
    const double leniency = pair.tied ? kTieLeniency : 1;
    pair.tied =
        is_frequent(pair.count, leniency) &&
        pair.count.commits >= leniency * kTiedShare *
                                  std::max(ranges_[ids.first].commits, ranges_[ids.second].commits);
    if (pair.tied) groups_.join(ids.first, ids.second);
  }
}

RangeId CommitTable::group_of(RangeId range) const {
  const RangeId* const least = groups_.least_with(range);
  return least != nullptr ? *least : RangeId();
}

Bytes index_border(const KeySpan& span) {
  const Bytes first = index_cut_at(span.start), last = index_cut_at(span.end);
  return !first.empty() && first < last ? last : Bytes();
}

}  // namespace quorate::range
