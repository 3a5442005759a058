// What Rpc sends: the payloads of Channel::kRpcRequest and kRpcReply (runtime/rpc.proto).
#pragma once

#include "base/proto.h"
#include "runtime/rpc.h"

namespace quorate::runtime {

// The beginning of a connection. Frozen: what changes goes into the greeting.
struct Hello {
  std::string address;
  Bytes greeting;
  template <class A>
  void serialize(A& a) {
    a(address, greeting);
  }
};

struct RpcRequestFrame {
  uint64_t id = 0;
  RpcMethod method = 0;
  Bytes body;
  uint32_t cluster_version = 0;  // the sender's, for error messages
  template <class A>
  void serialize(A& a) {
    a(id, method, body, cluster_version);
  }
};

struct RpcReplyFrame {
  uint64_t id = 0;
  Status status;
  Bytes body;
  template <class A>
  void serialize(A& a) {
    a(id, status, body);
  }
};

}  // namespace quorate::runtime
