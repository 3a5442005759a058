// Simulated tables have a few dozen rows. They reach the paths for large ones where limits shrink.
#pragma once

#include "runtime/env.h"
#include "runtime/fault_points.h"
#include "txn/transaction.h"

namespace quorate::sql {

inline bool wants_small_batches(txn::Client* client) {
  return client != nullptr &&
         runtime::fires(client->env().faults, runtime::FaultPoint::kSmallBatches);
}

}  // namespace quorate::sql
