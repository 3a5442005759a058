// Answers a change read (txn/history/change_reader.h) for all ranges that this store leads, in one message.
//
// Each range serves an ordinary ChangesRequest. One that fails is left out, so the answer promises
// nothing about the keys between its pages.
#pragma once

#include "range/store/store.h"
#include "range/wire/messages.h"

namespace quorate::range {

// An answer ends after so many pages, about this time, or the query's bytes.
inline constexpr size_t kLedPagesMax = 1024;
inline constexpr runtime::Duration kLedChangesTime = std::chrono::seconds(1);

// From an encoded ChangesQuery to encoded LedChanges.
runtime::Task<Result<Bytes>> serve_led_changes(Store* store, Bytes request);

// The batch for the query's first page, and that page from its answer.
BatchRequest changes_batch(const RangeDescriptor& range, const ChangesQuery& query);
Result<ChangePage> change_page(ChangePosition from, BatchResponse response);

}  // namespace quorate::range
