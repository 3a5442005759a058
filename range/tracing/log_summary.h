// Reads the end of a replica's Raft log and says what each entry does, for quorate.raft_log().
#pragma once

#include "base/status.h"
#include "range/trace_reports.h"
#include "runtime/task.h"

namespace quorate::range {

class Store;

// kNotFound: the store has no replica of the range.
runtime::Task<Result<ReplicaLog>> summarize_log(Store* store, RangeId range);

}  // namespace quorate::range
