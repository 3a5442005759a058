// Tell a node of a version of the catalog, and of claims on tables (node/node.proto).
#pragma once

#include <cstdint>

namespace quorate::node {

struct CatalogNotice {
  uint64_t version = 0;
  template <class A>
  void serialize(A& a) {
    a(version);
  }
};

// Its answer is a sql::locks::Answer.
struct ClaimsQuestion {
  uint64_t sequence = 0;
  template <class A>
  void serialize(A& a) {
    a(sequence);
  }
};

}  // namespace quorate::node
