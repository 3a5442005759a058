#include "range/allocator/commit_table.h"

#include <algorithm>

#include "range/interleaving.h"
#include "range/keys.h"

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
// Of the commits of a prefix. Well above the share at which a lease follows its clients.
constexpr double kHomeShare = 0.8;

// Like std::erase_if(), for a `keeps` that changes the value.
template <class Map, class Keeps>
void keep_values(Map& map, Keeps keeps) {
  for (auto it = map.begin(); it != map.end();)
    it = keeps(it->second) ? std::next(it) : map.erase(it);
}

// The prefix of the user's index that a border cuts; empty: none.
Bytes index_cut_at(BytesView border) {
  TableId table;
  IndexId index;
  BytesView rest;
  const bool cuts = keys::parse_table_key(border, table, index, rest) && !rest.empty();
  return cuts && table >= keys::kFirstUserTable ? keys::index_prefix(table, index) : Bytes();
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

void CommitTable::add(const CommitSample& sample, NodeId gateway) {
  const auto has_room = [](const auto& map, const auto& key) {
    return map.size() < kEntriesMax || map.contains(key);
  };
  for (const SampledCommit& commit : sample.commits) {
    for (const RangeId a : commit.ranges) {
      ranges_[a].add(sample.weight);
      for (const RangeId b : commit.ranges)
        if (a < b && has_room(pairs_, std::pair(a, b))) pairs_[{a, b}].count.add(sample.weight);
    }
    if (!commit.prefix.empty() && has_room(prefixes_, commit.prefix))
      prefixes_[commit.prefix][gateway].add(sample.weight);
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
  keep_values(prefixes_, [&](Gateways& gateways) {
    keep_values(gateways, fade);
    return !gateways.empty();
  });
  parents_.clear();
  for (auto& [ids, pair] : pairs_) {
    const double leniency = pair.tied ? kTieLeniency : 1;
    pair.tied =
        is_frequent(pair.count, leniency) &&
        pair.count.commits >= leniency * kTiedShare *
                                  std::max(ranges_[ids.first].commits, ranges_[ids.second].commits);
    if (pair.tied) join(ids.first, ids.second);
  }
}

void CommitTable::join(RangeId a, RangeId b) {
  parents_.try_emplace(a, a);
  parents_.try_emplace(b, b);
  const RangeId of_a = group_of(a), of_b = group_of(b);
  for (const RangeId range : {a, b, of_a, of_b}) parents_[range] = std::min(of_a, of_b);
}

RangeId CommitTable::group_of(RangeId range) const {
  if (!parents_.contains(range)) return RangeId();
  while (parents_.at(range) != range) range = parents_.at(range);
  return range;
}

NodeId CommitTable::home_of(const Gateways& gateways) const {
  double all = 0;
  for (const auto& [node, count] : gateways) all += count.commits;
  for (const auto& [node, count] : gateways)
    if (is_frequent(count) && count.commits >= kHomeShare * all) return node;
  return NodeId();
}

// The middle one, so that both halves can split on at the same time.
Bytes CommitTable::client_border(const KeySpan& span) const {
  std::vector<BytesView> borders;
  NodeId last;
  // A split for size may have left it the end of a prefix.
  const BytesView cut = keys::through_prefix(span.start);
  for (auto it = prefixes_.lower_bound(cut.empty() ? span.start : Bytes(cut));
       it != prefixes_.end() && (it->first == cut || span.contains(it->first)); ++it) {
    const NodeId home = home_of(it->second);
    if (!home) continue;
    // Plain tables lie before all prefixes, and the clients of all nodes may read them.
    const bool after_plain_tables = span.start < it->first.substr(0, 1);
    if (last ? home != last : after_plain_tables) borders.emplace_back(it->first);
    last = home;
  }
  return borders.empty() ? Bytes() : Bytes(borders[borders.size() / 2]);
}

Bytes index_border(const KeySpan& span) {
  const Bytes first = index_cut_at(span.start), last = index_cut_at(span.end);
  return !first.empty() && first < last ? last : Bytes();
}

}  // namespace quorate::range
