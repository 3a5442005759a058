// A leaseholder's writes to the directory, which has a row for the start of each range.
#pragma once

#include "range/route/system_kv.h"
#include "range/store/store.h"

namespace quorate::range {

// All rows, in the order of their keys. They may lag behind the ranges for a moment.
runtime::Task<Result<std::vector<RangeDescriptor>>> read_directory(SystemKv* system);
// Does nothing if the row is as new.
runtime::Task<Status> publish(Store* store, SystemKv* system, RangeDescriptor descriptor);
// Removes the row of an absorbed range. No late publish() brings it back.
runtime::Task<Status> unpublish(SystemKv* system, MergeReceipt absorbed);
// After a recovery: gives each of `ranges` its row, and removes older rows in their spans. kUnavailable
// if it had to add one, whose range may have been absorbed meanwhile: call again with a new list.
runtime::Task<Status> rebuild_directory(SystemKv* system, std::vector<RangeDescriptor> ranges);

}  // namespace quorate::range
