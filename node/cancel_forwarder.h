// Carries cancel requests that came to the wrong node. The process id tells the right one, and only
// that one knows the secret key.
#pragma once

#include "node/kv_node.h"
#include "pgwire/cancel_registry.h"

namespace quorate::node {

// Belongs to the store reactor.
class CancelForwarder {
 public:
  CancelForwarder(KvNode& node, pgwire::CancelRegistry& registry);
  CancelForwarder(const CancelForwarder&) = delete;

 private:
  runtime::Task<void> forward(pgwire::CancelKey key);
  runtime::Task<Result<Bytes>> on_request(Bytes request);

  KvNode& node_;
  pgwire::CancelRegistry& registry_;
  std::map<NodeId, size_t> unanswered_;
};

}  // namespace quorate::node
