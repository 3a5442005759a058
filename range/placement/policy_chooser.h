// Tells each range its policy, and how many voters it should have on the present nodes.
#pragma once

#include "range/placement/plan.h"

namespace quorate::range::placement {

class PolicyChooser {
 public:
  // The state has its nodes and policies.
  PolicyChooser(const ClusterState& state, size_t usual_voters);
  // The range has its replicas.
  void choose(const KeySpan& span, RangeState& range) const;

 private:
  const PolicyMap* const policies_;
  const size_t usual_voters_;
  size_t voters_possible_ = 0;  // odd: a fourth voter only makes the quorum larger
  size_t system_voters_ = 0;
};

}  // namespace quorate::range::placement
