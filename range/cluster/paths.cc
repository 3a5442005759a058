#include "range/cluster/paths.h"

#include <algorithm>
#include <deque>
#include <utility>

namespace quorate::range {
namespace {

bool link_works(const std::map<NodeId, LinkReport>& reports, NodeId a, NodeId b, Links links) {
  const auto objects = [&](NodeId end, NodeId other) {
    const LinkReport& report = reports.at(end);
    return std::ranges::binary_search(report.missed, other) ||
           (links == Links::kFast && std::ranges::binary_search(report.slow, other));
  };
  return !objects(a, b) && !objects(b, a);
}

}  // namespace

// A breadth-first search that tries the nodes in a ring which begins at `from`.
Paths shortest_paths(const std::map<NodeId, LinkReport>& reports, NodeId from, Links links) {
  std::vector<NodeId> unreached;
  for (const auto& [id, report] : reports) {
    if (id != from) unreached.push_back(id);
  }
  std::ranges::rotate(unreached, std::ranges::upper_bound(unreached, from));
  Paths paths{{from, {from}}};
  for (std::deque<NodeId> relays{from}; !relays.empty(); relays.pop_front()) {
    const NodeId relay = relays.front();
    for (const NodeId id : std::exchange(unreached, {})) {
      if (!link_works(reports, relay, id, links)) {
        unreached.push_back(id);
        continue;
      }
      (paths[id] = paths.at(relay)).push_back(id);
      if (reports.at(id).may_relay) relays.push_back(id);
    }
  }
  return paths;
}

bool is_behind_slow_links(const std::map<NodeId, LinkReport>& reports, NodeId node) {
  const Paths fast = shortest_paths(reports, node, Links::kFast);
  if (2 * fast.size() > reports.size()) return false;
  // The others miss a node for a while when its links turn slow, and their word of it comes late.
  const bool is_cut_off = shortest_paths(reports, node).size() == fast.size();
  if (is_cut_off && reports.at(node).slow.empty()) return false;
  return std::ranges::any_of(reports, [&](const auto& other) {
    return !fast.contains(other.first) &&
           2 * shortest_paths(reports, other.first, Links::kFast).size() > reports.size();
  });
}

}  // namespace quorate::range
