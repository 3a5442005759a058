// How well a node suits a range, by the range's policy and then by its spread.
//
// A misfit is what one voter adds to a sum over the whole range. So each move to a lesser one lowers
// that sum, and the moves end.
#pragma once

#include "range/placement/spread.h"

namespace quorate::range::placement {

// The gravest first.
struct Breach {
  bool outvotes = false;   // a witness too many
  bool forbidden = false;  // by `nodes`
  bool fatal = false;      // its failure domain has all the voters that it may have
  int unwanted = 0;        // below 0: no other voter is in a locality of `leases` that it is in
  friend auto operator<=>(const Breach&, const Breach&) = default;
};

struct Misfit {
  Breach breach;
  Crowding crowding = 0;
  bool witness = false;  // it fills only a place that no node with rows fills as well
  friend auto operator<=>(const Misfit&, const Misfit&) = default;
};
inline constexpr Misfit kAboveAllMisfits{{true, true, true, 1}};

// Of a voter on `node`, beside the others but that on `without`, and one more on `with`.
Misfit misfit(const Range& range, const Node& node, const Node* without = nullptr,
              const Node* with = nullptr);
// Whether the voter on `node` would fit better on another that takes replicas. With a policy, it
// looks at all nodes.
bool has_better_fit(const Range& range, const Node& node);
// Whether the voter may move for another reason than its fit: nothing would take that back.
bool is_harmless(const Range& range, const Node& from, const Node& to);
// The same for balance. A read replica must not come or go with it, which the cost does not see.
bool may_balance(const Range& range, const Node& from, const Node& to);
// For a voter that fits better on `to`.
std::string describe_misfit(const Range& range, const Node& node, const Node& to);

// The less, the more the policy wants the lease there.
int lease_rank(const Range& range, const Node& node);
bool has_better_leaseholder(const Range& range);

}  // namespace quorate::range::placement
