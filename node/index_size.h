// Estimates the size of an index from this node's store.
#pragma once

#include "storage/engine.h"

namespace quorate::node {

// `prefix`: sql::index_prefix(). Of its part that is stored `within`.
// On the store reactor, or under the store lock.
storage::SpanStats index_size(storage::Engine& engine, BytesView prefix,
                              const KeySpan& within = KeySpan::all());

// Asks another node for the part that it holds from a stored key on (node/node.proto).
struct SizeRequest {
  Bytes prefix, from;
  template <class A>
  void serialize(A& a) {
    a(prefix, from);
  }
};

struct SizeAnswer {
  uint64_t bytes = 0;
  Bytes until;  // where that part ends
  uint64_t rows = 0;
  template <class A>
  void serialize(A& a) {
    a(bytes, until, rows);
  }
};

}  // namespace quorate::node
