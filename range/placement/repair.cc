// The moves that must happen, whatever they cost. The cost only chooses among equal places.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <tuple>

#include "range/placement/fit.h"
#include "range/placement/steps.h"

namespace quorate::range::placement {
namespace {

// Nodes looked at in a round. The ranges that are left wait for the next.
constexpr size_t kLooksMax = 500'000;

// The most urgent first.
enum class Need : uint8_t {
  kVoter,  // one is lost or missing
  kLeaveNode,
  kLeaveDisk,
  kBorder,
  kMoreVoters,  // than the usual
  kFewerVoters,
  kSpread,
  kLease
};

const Voter& most_troubled(const Range& range) {
  return *std::ranges::max_element(range.voters, {}, &Voter::trouble);
}

std::optional<Need> need_of(const Range& range) {
  const Trouble trouble = most_troubled(range).trouble();
  const size_t wanted = range.state->voters_wanted;
  if (trouble == Trouble::kLost || range.voters.size() < std::min(wanted, Policy::kUsualReplicas))
    return Need::kVoter;
  if (trouble == Trouble::kLeaving) return Need::kLeaveNode;
  if (trouble == Trouble::kFull) return Need::kLeaveDisk;
  if (!range.state->border.empty()) return Need::kBorder;
  if (range.voters.size() < wanted) return Need::kMoreVoters;
  if (range.voters.size() > wanted) return Need::kFewerVoters;
  if (std::ranges::any_of(range.voters,
                          [&](const Voter& v) { return has_better_fit(range, *v.node); }))
    return Need::kSpread;
  if (has_better_leaseholder(range)) return Need::kLease;
  return std::nullopt;
}

class Repair {
 public:
  Repair(Layout& layout, const Cost& cost) : layout_(layout), cost_(cost) {
    for (Node* n : layout.cluster().nodes) {
      if (n->open) open_.push_back(n);
      if (n->status == NodeStatus::kDown) down_.push_back(n);
    }
  }

  bool waits() const { return waits_; }

  // A split or a lease does not wait for a snapshot's turn.
  void mend(Range& range) {
    mend_voters(range);
    if (range.changing) return;
    if (!range.state->border.empty())
      return layout_.split_at(range, range.state->border, "the range is in several tablespaces");
    if (has_better_leaseholder(range))
      pass_lease(range, fmt::format("the tablespace prefers leases in {}",
                                    fmt::join(range.state->policy->leases, ", ")));
  }

 private:
  // Takes the first step that is possible. A range that can't get a voter can still be spread.
  void mend_voters(Range& range) {
    const size_t voters = range.voters.size(), wanted = range.state->voters_wanted;
    if (range.lease->leaving && pass_lease(range, range.find(range.lease)->describe_trouble()))
      return;
    if (voters > wanted) return remove_one(range);
    const Voter worst = most_troubled(range);
    if (worst.trouble() == Trouble::kLost && replace_lost(range, worst)) return;
    if (voters < wanted && add(range, nullptr, [&](const Node&) { return count_voters(range); }))
      return;
    for (const Trouble trouble : {Trouble::kLeaving, Trouble::kFull}) {
      for (const Voter v : range.voters) {
        if (v.trouble() == trouble &&
            add(range, v.node, [&](const Node&) { return v.describe_trouble(); }))
          return;
      }
    }
    spread(range);
  }

  static std::string count_voters(const Range& range) {
    return fmt::format("the range has {} voter{} and needs {}", range.voters.size(),
                       range.voters.size() == 1 ? "" : "s", range.state->voters_wanted);
  }

  bool pass_lease(Range& range, std::string reason) {
    const auto merit = [&](const Move& move) {
      return std::pair(-lease_rank(range, *move.lease), cost_.gain(move));
    };
    std::optional<Move> best;
    for (const Voter& v : range.voters) {
      if (!range.can_lead(v)) continue;
      const Move move{.range = &range, .lease = v.node};
      if (!best || merit(move) > merit(*best)) best = move;
    }
    if (best) layout_.start(*best, std::move(reason));
    return best.has_value();
  }

  void remove_one(Range& range) {
    const bool all_leave = std::ranges::all_of(
        range.voters, [](const Voter& v) { return v.node->leaving || v.node->witness; });
    const Voter& leaving = *std::ranges::max_element(range.voters, {}, [&](const Voter& v) {
      const Move move{.range = &range, .from = v.node};
      const bool has_no_heir = v.node == range.lease && all_leave;
      return std::tuple(move.keeps_quorum(), !v.live(), !has_no_heir, v.trouble(),
                        misfit(range, *v.node), v.node != range.lease, cost_.gain(move));
    });
    std::string reason =
        leaving.trouble() != Trouble::kNone ? leaving.describe_trouble() : count_voters(range);
    const Move move{.range = &range, .from = leaving.node};
    if (leaving.node == range.lease) {
      pass_lease(range, std::move(reason));
    } else if (move.keeps_quorum()) {
      layout_.start(move, std::move(reason));
    }
  }

  bool replace_lost(Range& range, const Voter& lost) {
    if (add(range, lost.node, [&](const Node&) { return lost.describe_trouble(); })) return true;
    // No other node. One that lives takes a new replica when its damaged one has left.
    for (const Voter& v : range.voters) {
      const Move move{.range = &range, .from = v.node};
      if (!v.failed || !v.node->live() || v.node == range.lease || !move.keeps_quorum()) continue;
      layout_.start(move, v.describe_trouble());
      return true;
    }
    return false;
  }

  void spread(Range& range) {
    absl::InlinedVector<Node*, 7> crowded;
    for (const Voter& v : range.voters) {
      if (v.node->stays() && has_better_fit(range, *v.node)) crowded.push_back(v.node);
    }
    if (crowded.empty()) return;
    Node* const from = *std::ranges::max_element(crowded, {}, [&](Node* n) {
      return std::tuple(misfit(range, *n), n != range.lease, cost_.disk_level(*n));
    });
    add(
        range, from, [&](const Node& to) { return describe_misfit(range, *from, to); },
        misfit(range, *from));
  }

  // Adds a voter in place of `from`, where it fits best, and below `limit`. It waits for such a node
  // rather than move twice. Returns false if no node can take it.
  template <class Reason>
  bool add(Range& range, Node* from, Reason reason, Misfit limit = kAboveAllMisfits) {
    const bool can_send = range.lease->sending < kSnapshotsMax;
    if ((waits_ && !can_send) || looks_ >= kLooksMax) return waits_ = true;
    bool found = false;
    Misfit least = limit;
    Node* best = nullptr;
    double best_gain = 0;
    for (Node* to : open_) {
      const Misfit there = misfit(range, *to, from);
      if (there > least || there == limit || !range.can_add(*to, from)) continue;
      if (there < least) best = nullptr;
      least = there;
      found = true;
      if (!can_send || to->receiving >= kSnapshotsMax) continue;
      const double gain = cost_.gain(replace(range, from, to));
      if (best != nullptr && gain <= best_gain) continue;
      best = to;
      best_gain = gain;
    }
    if (found) looks_ += open_.size();
    if (found && waits_for_return(range, from, least)) return true;
    if (best != nullptr && best->witness && from == range.lease)
      return pass_lease(range, reason(*best));
    if (best != nullptr) {
      layout_.start(replace(range, from, best), reason(*best));
    } else if (found) {
      waits_ = true;
    }
    return found;
  }

  // A voter that still works does not go to a worse place while a better one is only down.
  bool waits_for_return(const Range& range, const Node* from, Misfit place) const {
    if (from == nullptr || !range.find(from)->live() || place <= misfit(range, *from)) return false;
    return std::ranges::any_of(down_, [&](const Node* n) {
      return range.find(n) == nullptr && misfit(range, *n, from) < place;
    });
  }

  Layout& layout_;
  const Cost& cost_;
  std::vector<Node*> open_, down_;
  size_t looks_ = 0;
  bool waits_ = false;
};

}  // namespace

bool repair_and_spread(Layout& layout, const Cost& cost) {
  std::vector<std::tuple<Need, size_t, bool, RangeId, Range*>> queue;
  for (Range& range : layout.ranges()) {
    if (!range.can_change()) continue;
    if (const std::optional<Need> need = need_of(range))
      queue.emplace_back(*need, range.live_voters(), !range.state->system, range.state->id, &range);
  }
  std::ranges::sort(queue);
  Repair repair(layout, cost);
  for (const auto& entry : queue) repair.mend(*std::get<Range*>(entry));
  return repair.waits();
}

}  // namespace quorate::range::placement
