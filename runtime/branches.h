// What the real and the simulated network share about branches (runtime/network.h).
//
// A branch calls itself by its node's address, a '#' and the number of its reactor. So the other
// node sees it as a peer of its own, and sends replies back on the branch's connection.
#pragma once

#include <string>

#include "base/metrics.h"
#include "runtime/store_lock.h"

namespace quorate::runtime {

// Called on the branch's reactor.
inline std::string branch_address(const std::string& node_address) {
  return node_address + '#' + std::to_string(this_core());
}
inline bool is_branch_address(const std::string& address) {
  return address.find('#') != std::string::npos;
}
inline std::string node_address_of(const std::string& address) {
  return address.substr(0, address.find('#'));
}

inline Counter& branch_requests_counter(Metrics& metrics) {
  return metrics.counter("quorate_network_direct_requests_total",
                         "Requests received directly from session threads of other nodes");
}
inline Counter& branch_peers_counter(Metrics& metrics) {
  return metrics.counter("quorate_network_direct_peers_total",
                         "Session threads of other nodes that have connected to this node");
}

}  // namespace quorate::runtime
