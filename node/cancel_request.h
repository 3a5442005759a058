// A client's cancel request on its way to the node of its session (node/activity.proto).
#pragma once

#include <cstdint>

namespace quorate::node {

struct CancelRequest {
  uint32_t pid = 0, secret = 0;
  template <class A>
  void serialize(A& a) {
    a(pid, secret);
  }
};

}  // namespace quorate::node
