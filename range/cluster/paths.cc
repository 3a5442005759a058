#include "range/cluster/paths.h"

#include <algorithm>
#include <deque>
#include <utility>

namespace quorate::range {
namespace {

bool link_works(const std::map<NodeId, LinkReport>& reports, NodeId a, NodeId b) {
  return !std::ranges::binary_search(reports.at(a).missed, b) &&
         !std::ranges::binary_search(reports.at(b).missed, a);
}

}  // namespace

// A breadth-first search that tries the nodes in a ring which begins at `from`.
std::map<NodeId, std::vector<NodeId>> shortest_paths(const std::map<NodeId, LinkReport>& reports,
                                                     NodeId from) {
  std::vector<NodeId> unreached;
  for (const auto& [id, report] : reports) {
    if (id != from) unreached.push_back(id);
  }
  std::ranges::rotate(unreached, std::ranges::upper_bound(unreached, from));
  std::map<NodeId, std::vector<NodeId>> paths{{from, {from}}};
  for (std::deque<NodeId> relays{from}; !relays.empty(); relays.pop_front()) {
    const NodeId relay = relays.front();
    for (const NodeId id : std::exchange(unreached, {})) {
      if (!link_works(reports, relay, id)) {
        unreached.push_back(id);
        continue;
      }
      (paths[id] = paths.at(relay)).push_back(id);
      if (reports.at(id).may_relay) relays.push_back(id);
    }
  }
  return paths;
}

}  // namespace quorate::range
