// Sends batches to other nodes, one attempt each, and keeps track of the calls in progress so that
// those to a node that has gone can be given up. It belongs to one reactor.
#pragma once

#include <chrono>
#include <map>

#include "range/api.h"
#include "runtime/rpc.h"

namespace quorate::range {

class Cluster;

// Whether the request may wait at its leaseholder for as long as another transaction lasts.
bool locks_rows(const BatchRequest& request);

class RemoteBatches {
 public:
  // How often the owner calls give_up_except().
  static constexpr runtime::Duration kWatchStep = std::chrono::milliseconds(200);
  // Longer than a silent node takes to count as down, and than a failover takes.
  static constexpr runtime::Duration kFailoverTime = std::chrono::seconds(5);
  // The part of a request's patience that is kept for the response's way back, so that the sender
  // still hears that the leaseholder has waited in vain.
  static runtime::Duration way_back(runtime::Duration patience) {
    return std::min<runtime::Duration>(std::chrono::milliseconds(500), patience / 8);
  }

  struct Target {
    NodeId node;
    runtime::PeerId peer = 0;
    uint64_t incarnation = 0;
  };
  using Incarnations = std::map<NodeId, uint64_t>;
  // Called on the store reactor.
  static Incarnations live_nodes(const Cluster& cluster);

  explicit RemoteBatches(runtime::Rpc& rpc) : rpc_(rpc) {}

  // If the node did not answer, the outcome is kError and the response's `now` is zero.
  runtime::Task<BatchResponse> send(Target to, Bytes encoded_request, runtime::Instant deadline,
                                    runtime::CancelToken token);
  bool is_idle() const { return calls_.empty(); }
  bool awaits(NodeId node) const { return calls_.contains(node); }
  // Ends the calls to nodes that have gone silent or were restarted, so that they can be made
  // elsewhere.
  void give_up_except(const Incarnations& live);

 private:
  struct Call {
    runtime::CancelSource cancel;
    uint64_t incarnation = 0;
  };

  runtime::Rpc& rpc_;
  std::multimap<NodeId, Call*> calls_;
};

}  // namespace quorate::range
