// Each locality in a policy's `read_replicas` gets the rows: by a voter, or else by a non-voter.
#include <fmt/format.h>

#include <bit>
#include <ranges>

#include "range/placement/steps.h"

namespace quorate::range::placement {
namespace {

// The emptiest node in one of these localities.
Node* place_in(unsigned localities, const Range& range, const Layout& layout, const Cost& cost) {
  Node* best = nullptr;
  for (Node* n : layout.cluster().nodes) {
    if ((range.standing(*n).read_localities & localities) == 0 || !range.can_add(*n, nullptr) ||
        range.find_non_voter(n) != nullptr)
      continue;
    if (best == nullptr || cost.disk_level(*n) < cost.disk_level(*best)) best = n;
  }
  return best;
}

void mend_non_voters(Range& range, Layout& layout, const Cost& cost, bool repair_waits) {
  const auto remove = [&](const NonVoter& r, std::string reason) {
    layout.order(Order::Kind::kRemove, {.range = &range, .from = r.node}, std::move(reason));
    range.changing = true;
  };
  unsigned served = 0, coming = 0;
  for (const Voter& v : range.voters)
    if (v.trouble() != Trouble::kLost) served |= range.standing(*v.node).read_localities;
  // Of two in one locality the newer stays: a merge has asked for it.
  for (const NonVoter& r : std::views::reverse(range.non_voters)) {
    if (r.trouble() != Trouble::kNone) return remove(r, r.describe_trouble());
    const unsigned own = range.standing(*r.node).read_localities;
    if (range.knows_policy && (own & ~served) == 0)
      return remove(r,
                    fmt::format("the tablespace needs no read replica on n{}", r.node->id.value));
    (r.caught_up ? served : coming) |= own;
  }
  const Policy* policy = range.state->policy;
  if (policy == nullptr || repair_waits || range.lease->sending >= kSnapshotsMax) return;
  const unsigned lacking = ((1u << policy->read_replicas.size()) - 1) & ~(served | coming);
  Node* const to = lacking != 0 ? place_in(lacking, range, layout, cost) : nullptr;
  if (to == nullptr || to->receiving >= kSnapshotsMax) return;
  const size_t first = std::countr_zero(lacking & range.standing(*to).read_localities);
  layout.add_non_voter(range, *to,
                       "the tablespace asks for one in " + policy->read_replicas[first]);
}

}  // namespace

void place_read_replicas(Layout& layout, const Cost& cost, bool repair_waits) {
  layout.count_snapshots_of_non_voters();
  for (Range& range : layout.ranges()) {
    if ((range.state->policy != nullptr || !range.non_voters.empty()) && range.can_change())
      mend_non_voters(range, layout, cost, repair_waits);
  }
}

}  // namespace quorate::range::placement
