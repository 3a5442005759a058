// What a store tells the coordinator of a recovery. It changes nothing.
#pragma once

#include "range/recovery/messages.h"
#include "range/store/store.h"

namespace quorate::range::recovery {

inline constexpr size_t kLogChunkBytes = 1u << 20;

// All replicas as of one moment. kUnavailable if a log that it has to read changes meanwhile.
runtime::Task<Result<NodeSurvey>> survey(Store* store, std::vector<NodeId> lost);

LogEnd log_end(Store& store, RangeId range);
bool is_busy(const Replica& replica);

}  // namespace quorate::range::recovery
