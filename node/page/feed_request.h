// What the live page asks of a node (node/page/feed.h).
#pragma once

#include <cstdint>

namespace quorate::node {

struct FeedRequest {
  uint64_t node = 0;         // zero: the one that is asked
  uint64_t incarnation = 0;  // that the three positions belong to
  uint64_t events = 0, messages = 0, transactions = 0;
  bool details = false;  // locks and statements too
  template <class A>
  void serialize(A& a) {
    a(node, incarnation, events, messages, transactions, details);
  }
};

}  // namespace quorate::node
