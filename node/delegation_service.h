// Carries delegated statements between nodes (sql/session/delegator.h).
#pragma once

#include "node/kv_node.h"
#include "runtime/inbox.h"
#include "sql/session/delegate.h"

namespace quorate::node {

class SessionReactors;

// Belongs to the store reactor.
class DelegationService {
 public:
  DelegationService(KvNode& node, sql::NodeServices& services);
  void set_reactors(SessionReactors* reactors) { reactors_ = reactors; }

  // For any reactor. An empty answer: the node was not asked, since it may not answer.
  runtime::Task<Result<Bytes>> send(runtime::Executor& from, NodeId to, Bytes request,
                                    runtime::CancelToken token);

 private:
  runtime::Task<Result<Bytes>> call(NodeId to, Bytes request, runtime::CancelToken token);
  runtime::Task<Result<Bytes>> on_request(Bytes request);

  KvNode& node_;
  SessionReactors* reactors_ = nullptr;
  sql::Delegates delegates_;
  runtime::Inbox inbox_;
};

// Serves a request on this reactor.
runtime::Task<Result<Bytes>> serve_delegated(runtime::Env* env, sql::Delegates* delegates,
                                             Bytes request);

}  // namespace quorate::node
