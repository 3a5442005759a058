// A survivor's side of a recovery. It keeps no state: each step is durable when it is answered, and the
// next survey shows it.
#pragma once

#include "range/recovery/forced_entries.h"
#include "range/store/store.h"

namespace quorate::range::recovery {

// Takes its method of the store's Rpc.
void serve_steps(Store& store, SkipCounters skip);

// Sends the step to its node. Every failure is kUnavailable: survey again.
runtime::Task<Result<Bytes>> send_step(Store* store, RecoveryStep step);

}  // namespace quorate::range::recovery
