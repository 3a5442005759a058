// A locking get of many rows in key order, as a statement sends it for what it has scanned. The rows
// are read in one pass and locked as one block (range/concurrency/packed_locks.h).
#pragma once

#include "range/eval/evaluation.h"

namespace quorate::range {

// Only where all the rows are there as of read_ts, unchanged since, with no lock, intent or run
// between the first and the last. False: nothing has happened, so take them one by one.
bool try_lock_batch(Evaluation& e, const GetView& request, GetResponse& out);

}  // namespace quorate::range
