// The receipts of merges: rows of the system range, which are never removed.
//
//   merged/RANGE              the range was absorbed (safety: merge-decided-once)
//   merged-at/CRC/RANGE       its MergeReceipt, by a checksum of its start (safety: part-by-birth)
#pragma once

#include "range/command.h"
#include "range/route/system_kv.h"

namespace quorate::range {

// May be repeated.
runtime::Task<Status> write_receipt(SystemKv* system, MergeReceipt receipt);
runtime::Task<Result<bool>> has_receipt(SystemKv* system, RangeId range);
// Whether an absorbed range has applied the part. That range must have its receipt.
runtime::Task<Result<bool>> part_in_receipt(SystemKv* system, QueryPartRequest query);

}  // namespace quorate::range
