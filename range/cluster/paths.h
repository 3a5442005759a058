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
  std::vector<NodeId> slow;  // sorted
  bool operator==(const LinkReport&) const = default;
};

enum class Links : uint8_t { kAny, kFast };

// Each path begins with `from` and ends with its key. A node to which there is no way is absent.
// The nodes of a cluster prefer different relays.
using Paths = std::map<NodeId, std::vector<NodeId>>;
Paths shortest_paths(const std::map<NodeId, LinkReport>& reports, NodeId from,
                     Links links = Links::kAny);
// Whether fast links connect more than half of the nodes, and `node` is not among those.
bool is_behind_slow_links(const std::map<NodeId, LinkReport>& reports, NodeId node);

}  // namespace quorate::range
