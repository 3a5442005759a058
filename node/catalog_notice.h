// Tells a node of a version of the catalog (node/node.proto).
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

}  // namespace quorate::node
