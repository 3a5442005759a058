// Splits a range that this store leads.
#pragma once

#include "range/route/system_kv.h"
#include "range/store/store.h"

namespace quorate::range {

// At an empty key: in the middle of its bytes. Gives the right half; none if the range has changed
// or its lease has moved.
runtime::Task<Result<RangeId>> split_range(Store* store, SystemKv* system, RangeDescriptor range,
                                           Bytes at);

// Where it divides the transactions of two samples, `apart` from each other. Else the error tells
// users why not.
runtime::Task<Status> split_for_load(Store* store, SystemKv* system, RangeId range,
                                     runtime::Duration apart);

// At a key that the allocator has chosen.
runtime::Task<Status> split_at_border(Store* store, SystemKv* system, RangeId range, Bytes border,
                                      std::string reason);

}  // namespace quorate::range
