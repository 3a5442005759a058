// The rows of a request that may have to come from the disk (storage/prefetcher.h).
#pragma once

#include "range/api.h"
#include "storage/prefetcher.h"

namespace quorate::range {

std::vector<storage::Prefetcher::Read> cold_rows(const storage::Prefetcher& prefetcher,
                                                 const BatchRequest& batch);

// For reads in place, which can't wait.
bool is_cold_row(storage::Engine& engine, BytesView key);
bool has_cold_rows(storage::Engine& engine, const GetView& get);
bool has_cold_rows(storage::Engine& engine, const ScanRequest& scan);

}  // namespace quorate::range
