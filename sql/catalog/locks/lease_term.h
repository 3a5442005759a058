// The time for which a node may use the catalog and its table locks.
#pragma once

#include <atomic>
#include <compare>
#include <memory>

#include "base/timestamp.h"

namespace quorate::sql {

// A node takes a new lease in each life, and when others have ended its last one. Frozen: on disk.
struct LeaseId {
  uint64_t node = 0;
  uint64_t began = 0;  // a packed Timestamp
  friend auto operator<=>(const LeaseId&, const LeaseId&) = default;
  template <class A>
  void serialize(A& a) {
    a(node, began);
  }
};

struct LeaseTerm {
  Timestamp expiry;                             // raised by each renewal: read it by load_shared()
  mutable std::atomic<bool> prolonged = false;  // set after a commit of unknown outcome
  LeaseId id;
};
using LeaseTermPtr = std::shared_ptr<const LeaseTerm>;

}  // namespace quorate::sql
