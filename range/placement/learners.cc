// What becomes of a learner is decided anew in each round: the cluster may have changed since it was
// added, and another allocator may have added it.
#include <algorithm>
#include <tuple>

#include "range/placement/fit.h"
#include "range/placement/steps.h"

namespace quorate::range::placement {
namespace {

// The voter that the learner replaces; null if it is one more. Unless one is lost, or is in the
// trouble for which the learner came, it is one that would fit worst: the range stays as spread.
// Among those, one that is down goes first: the learner may have come because it is lost.
const Voter* voter_to_replace(const Layout::Learner& learner, const Cost& cost) {
  Range& range = *learner.range;
  Node* const to = learner.replica.node;
  const bool all_live = std::ranges::all_of(range.voters, &Voter::live);
  const auto rank = [&](const Voter& v) {
    const bool meant = learner.added_by != nullptr && learner.added_by->from == v.node->id;
    const Trouble trouble = v.trouble();
    const bool possible =
        !to->witness || (v.node != range.lease && range.has_room_for_witness(v.node));
    Misfit fit = misfit(range, *v.node, nullptr, to);
    fit.witness &= all_live;  // a witness that votes is worth more than a replica that does not
    return std::tuple(possible, trouble == Trouble::kLost, meant && trouble != Trouble::kNone, fit,
                      trouble, meant, !v.live(), cost.gain(replace(range, v.node, to)));
  };
  const Voter& first = *std::ranges::max_element(range.voters, {}, rank);
  const bool too_few = range.voters.size() < range.state->voters_wanted;
  return too_few && first.trouble() != Trouble::kLost ? nullptr : &first;
}

void finish(const Layout::Learner& learner, Layout& layout, const Cost& cost) {
  Range& range = *learner.range;
  Node* const to = learner.replica.node;
  const auto cancel = [&](std::string reason) {
    layout.order(Order::Kind::kRemove, {.range = &range, .from = to}, std::move(reason));
  };
  if (learner.replica.trouble() != Trouble::kNone)
    return cancel(learner.replica.describe_trouble());

  const Voter* leaving = voter_to_replace(learner, cost);
  Node* const from = leaving != nullptr ? leaving->node : nullptr;
  if (to->witness && (from == range.lease || !range.has_room_for_witness(from)))
    return cancel("the range cannot take a witness");
  const Order* const order = learner.added_by;
  const bool as_meant = order != nullptr && order->from == (from != nullptr ? from->id : NodeId());
  const bool with_lease = as_meant && order->with_lease && order->from != range.lease->id;
  const Move move = replace(range, from, to, with_lease);
  std::string reason = as_meant ? order->reason : "the move was under way";
  if (leaving != nullptr && leaving->trouble() != Trouble::kNone) {
    if (!as_meant) reason = leaving->describe_trouble();
  } else if (leaving != nullptr && leaving->live() && !as_meant && cost.gain(move) <= 0 &&
             misfit(range, *to, from) == misfit(range, *from)) {
    return cancel("the move no longer helps");
  } else if (leaving != nullptr && leaving->live() && (to->witness || !range.standings.empty()) &&
             misfit(range, *to, from) > misfit(range, *from)) {
    return cancel(to->witness ? "the range needs no witness"
                              : "the move does not fit the tablespace");
  }
  if (learner.caught_up && to->live() && move.keeps_quorum())
    layout.order(Order::Kind::kPromote, move, std::move(reason));
  layout.apply(move);
}

}  // namespace

void finish_learners(Layout& layout, const Cost& cost) {
  for (const Layout::Learner& learner : layout.learners()) {
    if (learner.range->can_change()) finish(learner, layout, cost);
    learner.range->changing = true;
  }
}

}  // namespace quorate::range::placement
