// The entries that a recovery puts into a log without a quorum. They are ordinary splits and changes of
// members, so a store that crashes applies them again like any other.
#pragma once

#include "range/recovery/messages.h"
#include "range/store/store.h"

namespace quorate::range::recovery {

// Raises the counters that higher layers keep in the span, before a range serves it again.
using SkipCounters = Status (*)(Store& store, const KeySpan& span, storage::WriteBatch& writes);

// For a replica that has applied its whole log. They turn it into the step's pieces.
Result<std::vector<LogEntry>> revival_entries(Store& store, const Replica& replica,
                                              const RecoveryStep& step, SkipCounters skip);
// The first entries of the step's only piece.
Result<std::vector<LogEntry>> creation_entries(Store& store, const RecoveryStep& step,
                                               SkipCounters skip);

}  // namespace quorate::range::recovery
