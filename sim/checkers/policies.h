// In a healed cluster at rest, each range has one policy, and meets it as far as the nodes allow.
// It shares no code with the allocator, and knows only localities of one tier.
#pragma once

#include "sim/sim_cluster.h"

namespace quorate::sim {

// Empty, or a range that falls short.
std::string unmet_policy(SimCluster& cluster);

}  // namespace quorate::sim
