// A call from one store's node to another.
#pragma once

#include "range/store/store.h"

namespace quorate::range {

// A call to this node itself needs no message.
inline runtime::Task<Result<Bytes>> call_node(Store* store, NodeId node, runtime::RpcMethod method,
                                              Bytes request, runtime::Duration patience) {
  if (node == store->cluster().self()) return store->rpc().call_own(method, std::move(request));
  return store->rpc().call(store->cluster().peer(node), method, std::move(request),
                           store->env().executor->now() + patience);
}

}  // namespace quorate::range
