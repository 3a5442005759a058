// The OIDs that a node has reserved, so that schema changes need not take turns for them.
//
// Ids ascend in the order of the statements, also across nodes: a node drops its rest when another
// has reserved since. Ids that were never published are used again, for temporary objects.
// For all reactors of the node.
#pragma once

#include <set>

#include "base/shared.h"
#include "txn/transaction.h"
#include "values/types/type.h"

namespace quorate::sql {

class OidPool {
 public:
  // Makes sure that so many are at hand, unless other sessions take them. 54000 when none is left.
  runtime::Task<Status> reserve(txn::Client* client, Oid count, bool temporary,
                                runtime::CancelToken cancel);
  // 0: none is at hand. Those below `floor` are dropped (safety: oid-floor).
  Oid take(bool temporary, Oid floor);
  void give_back(std::span<const Oid> unpublished);

 private:
  struct State {
    Oid next = 0, end = 0;
    Oid step = 0;  // of the next reservation; it grows while no other node makes one
    std::set<Oid> unpublished;
  };
  runtime::Task<Status> reserve_once(txn::Client* client, Oid count, runtime::CancelToken cancel);
  Guarded<State> state_;
};

}  // namespace quorate::sql
