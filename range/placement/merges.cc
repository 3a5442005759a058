// Two ranges merge where they have the same nodes and the same leaseholder. So the smaller one moves
// to the other first. Meanwhile balance leaves both alone, and the neighbors that are next.
#include <absl/container/flat_hash_set.h>
#include <fmt/format.h>

#include <algorithm>

#include "range/placement/fit.h"
#include "range/placement/steps.h"

namespace quorate::range::placement {
namespace {

// Of one leaseholder at a time. Each asks all its stores for a checkpoint while requests wait.
constexpr size_t kMergesMax = 16;
constexpr double kIdleCores = 0.01;

struct Neighbors {
  Range *left, *right;
  size_t distance;  // twice the replicas that must move, and one for the lease
};

// Every store must confirm the merge.
bool is_sound(const Range& range) {
  const auto confirms = [](const Voter& v) {
    return v.node->status == NodeStatus::kLive && !v.node->closed && v.trouble() <= Trouble::kFull;
  };
  return range.is_led() && range.knows_policy && !range.state->held &&
         range.voters.size() <= range.state->voters_wanted &&
         std::ranges::all_of(range.voters, confirms) &&
         std::ranges::all_of(range.non_voters, confirms);
}

// The node of one that `other` has, and `range` lacks.
Node* lacked_non_voter(const Range& range, const Range& other) {
  for (const NonVoter& r : other.non_voters)
    if (range.find_non_voter(r.node) == nullptr) return r.node;
  return nullptr;
}

// The nearest first, so that a pair whose moves have begun stays a pair.
std::vector<Neighbors> find_neighbors(Layout& layout) {
  absl::flat_hash_map<RangeId, Range*> lefts;
  for (Range& range : layout.ranges())
    if (range.state->may_absorb && is_sound(range)) lefts[range.state->may_absorb] = &range;
  std::vector<Neighbors> pairs;
  for (Range& right : layout.ranges()) {
    const auto found = lefts.find(right.state->id);
    if (found == lefts.end() || !is_sound(right)) continue;
    Range& left = *found->second;
    if (left.state->policy != right.state->policy || left.voters.size() != right.voters.size())
      continue;
    const size_t apart = std::ranges::count_if(
        left.voters, [&](const Voter& v) { return right.find(v.node) == nullptr; });
    const bool reads_apart =
        lacked_non_voter(left, right) != nullptr || lacked_non_voter(right, left) != nullptr;
    pairs.push_back({&left, &right, 2 * (apart + reads_apart) + (left.lease != right.lease)});
  }
  std::ranges::stable_sort(pairs, {}, &Neighbors::distance);
  return pairs;
}

// The first of the moves that bring `range` to `other`. None may fit worse, which repair would take
// back. Its range is null unless all are possible: one that came halfway would be drawn back again.
Move move_towards(Range& range, const Range& other) {
  if (lease_rank(range, *other.lease) > lease_rank(range, *range.lease)) return {};
  Range moved = range;
  Move first;
  for (const Voter& to : other.voters) {
    if (range.find(to.node) != nullptr) continue;
    const auto from = std::ranges::find_if(moved.voters, [&](const Voter& v) {
      return other.find(v.node) == nullptr && is_harmless(moved, *v.node, *to.node);
    });
    if (from == moved.voters.end()) return {};
    if (first.range == nullptr) first = replace(range, from->node, to.node);
    *from = to;
  }
  if (range.lease != other.lease && !moved.can_lead(*moved.find(other.lease))) return {};
  return first.range != nullptr ? first : Move{.range = &range, .lease = other.lease};
}

// False if the two cannot come together.
bool bring_together(Layout& layout, const Neighbors& pair, bool leases_only) {
  Range *smaller = pair.right, *larger = pair.left;
  if (smaller->weight > larger->weight) std::swap(smaller, larger);
  const Move move = move_towards(*smaller, *larger);
  if (move.range == nullptr) return false;
  const bool voters_agree = move.to == nullptr && move.lease == smaller->lease;
  // The read replica that a new one makes needless goes by itself.
  Node* const to = voters_agree ? lacked_non_voter(*smaller, *larger) : move.to;
  if (voters_agree && (to == nullptr || !smaller->can_add(*to, nullptr))) return false;
  if (to != nullptr &&
      (leases_only || to->receiving >= kSnapshotsMax || smaller->lease->sending >= kSnapshotsMax))
    return true;
  std::string reason = fmt::format("it is to merge with r{}", larger->state->id.value);
  if (voters_agree)
    layout.add_non_voter(*smaller, *to, std::move(reason));
  else
    layout.start(move, std::move(reason));
  return true;
}

}  // namespace

void merge_neighbors(Layout& layout, bool leases_only) {
  absl::flat_hash_set<const Range*> paired, next;
  absl::flat_hash_map<const Node*, size_t> merges;
  const std::vector<Neighbors> pairs = find_neighbors(layout);
  for (const Neighbors& pair : pairs) {
    if (pair.distance > 0 || !pair.left->changing) continue;
    ++merges[pair.left->lease];
    paired.insert({pair.left, pair.right});
  }
  for (const Neighbors& pair : pairs) {
    Range &left = *pair.left, &right = *pair.right;
    if (paired.contains(&left) || paired.contains(&right)) {
      next.insert({&left, &right});
      continue;
    }
    if (left.can_change() && right.can_change()) {
      if (pair.distance > 0) {
        if (!bring_together(layout, pair, leases_only)) continue;
      } else if (merges[left.lease]++ < kMergesMax) {
        layout.order(Order::Kind::kMerge, {.range = &left},
                     fmt::format("it and r{} {}", right.state->id.value,
                                 left.state->must_absorb ? "divide a row from its history"
                                                         : "are small and quiet"));
      }
    }
    paired.insert({&left, &right});
  }
  if (paired.empty()) return;
  for (Range& range : layout.ranges()) {
    // The allocator moves with one of these, and would forget for how long ranges have been quiet.
    const bool idle_system = range.state->system && range.state->lease_load.recent < kIdleCores;
    range.changing |= idle_system || paired.contains(&range) || next.contains(&range);
  }
}

}  // namespace quorate::range::placement
