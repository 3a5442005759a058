#include "range/placement/fit.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

namespace quorate::range::placement {
namespace {

Breach breach_of(const Range& range, const Node& node, const Node* without, const Node* with) {
  const Standing own = range.standing(node);
  unsigned alone_in = own.preferences;
  size_t together = 0;
  const auto count = [&](const Node& other) {
    const Standing theirs = range.standing(other);
    alone_in &= ~unsigned{theirs.preferences};
    together += theirs.failure_domain == own.failure_domain;
  };
  for (const Voter& v : range.voters) {
    if (v.node != &node && v.node != without && v.node->status != NodeStatus::kDead) count(*v.node);
  }
  if (with != nullptr) count(*with);
  Breach breach{false, !own.allowed,
                own.failure_domain != 0 && (together + 1) * 2 >= range.state->voters_wanted};
  // An earlier locality outweighs all later ones.
  for (; alone_in != 0; alone_in &= alone_in - 1)
    breach.unwanted -= (1 << Policy::kLocalitiesMax) >> std::countr_zero(alone_in);
  return breach;
}

}  // namespace

Misfit misfit(const Range& range, const Node& node, const Node* without, const Node* with) {
  Misfit out{range.standings.empty() ? Breach() : breach_of(range, node, without, with),
             crowding(range, node, without) + (with != nullptr ? shared_tiers(node, *with) : 0),
             node.witness};
  if (!node.witness) return out;
  size_t witnesses = 1 + (with != nullptr && with->witness);
  for (const Voter& v : range.voters)
    witnesses += v.node != &node && v.node != without && v.node->witness;
  out.breach.outvotes = witnesses * 2 >= range.state->voters_wanted;
  return out;
}

bool has_better_fit(const Range& range, const Node& node) {
  if (!range.knows_policy) return false;
  if (range.standings.empty() && !node.witness) {
    // That place may be a witness too many.
    const bool has_place = has_better_place(range, node);
    if (!has_place || range.witnesses() == 0) return has_place;
  }
  const Misfit now = misfit(range, node);
  return std::ranges::any_of(node.domains.front()->nodes, [&](const Node* to) {
    return to->open && (now.breach.forbidden || node.witness || range.standing(*to).allowed) &&
           range.find(to) == nullptr && misfit(range, *to, &node) < now;
  });
}

bool is_harmless(const Range& range, const Node& from, const Node& to) {
  return from.witness == to.witness && range.can_add(to, &from) &&
         misfit(range, to, &from) <= misfit(range, from);
}

bool may_balance(const Range& range, const Node& from, const Node& to) {
  return is_harmless(range, from, to) &&
         range.standing(from).read_localities == range.standing(to).read_localities;
}

std::string describe_misfit(const Range& range, const Node& node, const Node& to) {
  const Breach now = misfit(range, node).breach, then = misfit(range, to, &node).breach;
  if (now.outvotes || (now == then && crowding(range, node) == crowding(range, to, &node)))
    return fmt::format("n{} is a witness, and n{} can hold the rows", node.id.value, to.id.value);
  if (now.forbidden != then.forbidden)
    return fmt::format("the tablespace does not allow n{}", node.id.value);
  if (now.fatal != then.fatal)
    return fmt::format("the range must survive the loss of a {}",
                       survival_name(range.state->policy->survive));
  if (now.unwanted != then.unwanted)
    return fmt::format("the tablespace prefers n{} for leases", to.id.value);
  return describe_crowding(range, node, to);
}

int lease_rank(const Range& range, const Node& node) {
  return std::countr_zero(range.standing(node).preferences);
}

bool has_better_leaseholder(const Range& range) {
  return !range.standings.empty() && !range.state->held &&
         std::ranges::any_of(range.voters, [&](const Voter& v) {
           return lease_rank(range, *v.node) < lease_rank(range, *range.lease) && range.can_lead(v);
         });
}

}  // namespace quorate::range::placement
