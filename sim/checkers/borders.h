// What merges must leave in a cluster at rest.
#pragma once

#include "sim/sim_cluster.h"

namespace quorate::sim {

// Every key has one range, none is merging, no store keeps the rows of an absorbed one, and the
// directory has a row for each range and no other. Empty, or what is not so.
std::string unsettled_borders(SimCluster& cluster);

}  // namespace quorate::sim
