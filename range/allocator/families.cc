#include "range/allocator/families.h"

#include "range/allocator/union_find.h"

namespace quorate::range {
namespace {

// At the limit, new pairs are passed over until others have faded.
constexpr size_t kIndexPairsMax = 20'000;
// The pairs of a commit are the square of its indexes.
constexpr size_t kIndexesOfCommitMax = 32;
constexpr double kPairSamplesLeast = 12, kPairSamplesForgotten = 0.3;
// Of the commits that touch both. Two indexes are related from the first share on, and remain so down
// to the second.
constexpr double kAlikeShare = 0.6, kAlikeShareKept = 0.3;

}  // namespace

void Families::add(const SampledCommit& commit) {
  if (commit.prefix.empty() || commit.others.size() >= kIndexesOfCommitMax) return;
  std::map<Bytes, bool> has_tenant = {{Bytes(index_part(commit.prefix)), true}};
  for (const SampledIndex& index : commit.others) {
    if (!index.keyless) has_tenant[index.prefix] = index.has_tenant;
  }
  for (auto a = has_tenant.begin(); a != has_tenant.end(); ++a) {
    idle_[a->first] = {};
    for (auto b = std::next(a); b != has_tenant.end(); ++b) {
      const std::pair indexes(a->first, b->first);
      if (pairs_.size() >= kIndexPairsMax && !pairs_.contains(indexes)) continue;
      Pair& pair = pairs_[indexes];
      ++(a->second && b->second ? pair.alike : pair.unlike);
    }
  }
}

std::vector<Families::Indexes> Families::age(runtime::Duration elapsed) {
  const std::chrono::duration<double> memory = CommitWindow::kRounds * options_.round;
  const double factor = memory / (memory + elapsed);
  for (auto& [index, idle] : idle_) idle += elapsed;
  const runtime::Duration idle_most =
      std::max(options_.merge_after, CommitWindow::kRounds * options_.round);
  std::erase_if(idle_, [&](const auto& entry) { return entry.second > idle_most; });
  UnionFind<Bytes> relatives;
  for (auto at = pairs_.begin(); at != pairs_.end();) {
    const auto& [a, b] = at->first;
    Pair& pair = at->second;
    const double samples = pair.alike + pair.unlike;
    if (samples >= kPairSamplesLeast)
      pair.related = pair.alike >= (pair.related ? kAlikeShareKept : kAlikeShare) * samples;
    pair.related &= idle_.contains(a) && idle_.contains(b);
    pair.alike *= factor;
    pair.unlike *= factor;
    if (pair.related) relatives.join(a, b);
    at = pair.related || samples >= kPairSamplesForgotten ? std::next(at) : pairs_.erase(at);
  }
  std::map<Bytes, Indexes> families;
  for (const auto& [index, idle] : idle_) {
    if (index.starts_with(keys::kInterleavedPrefix)) relatives.join(index, index);
    if (const Bytes* least = relatives.least_with(index)) families[*least].insert(index);
  }
  std::vector<Indexes> out;
  out.reserve(families.size());
  for (auto& [least, indexes] : families) out.push_back(std::move(indexes));
  return out;
}

}  // namespace quorate::range
