// The row at catalog_store::next_oid_key().
#pragma once

#include "values/types/user_oid.h"

namespace quorate::sql {

// Frozen: on disk. Without the row, the catalog's head has the number.
struct NextOid {
  uint8_t format = 1;
  Oid oid = 0;
  template <class A>
  void serialize(A& a) {
    a(format, oid);
  }
};

}  // namespace quorate::sql
