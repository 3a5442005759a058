// The shortest ways from one node to the others, over links that work in both directions.
#pragma once

#include <map>
#include <vector>

#include "base/ids.h"

namespace quorate::range {

// What a node says of its links. A link works if neither end misses the other.
struct LinkReport {
  std::vector<NodeId> missed;  // sorted
  bool may_relay = true;
  bool operator==(const LinkReport&) const = default;
};

// Each path begins with `from` and ends with its key. A node to which there is no way is absent.
// The nodes of a cluster prefer different relays.
std::map<NodeId, std::vector<NodeId>> shortest_paths(const std::map<NodeId, LinkReport>& reports,
                                                     NodeId from);

}  // namespace quorate::range
