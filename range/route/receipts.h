// The receipts of merges: rows of the system range, which are never removed.
//
//   merged/RANGE              the range was absorbed (safety: merge-decided-once)
//   merged-at/CRC/RANGE       its MergeReceipt, by a checksum of its start (safety: part-by-birth)
//   recovered                 the time of the last recovery, before which receipts may be missing
//   recovery-mark             a time that each round of a recovery sets (safety: recover-marked)
//
// A recovery may bring an absorbed range back, at a higher generation than its receipt has.
#pragma once

#include "range/command.h"
#include "range/route/system_kv.h"

namespace quorate::range {

// May be repeated.
runtime::Task<Status> write_receipt(SystemKv* system, MergeReceipt receipt);
// The generation at which the range was absorbed; zero: it has no receipt.
runtime::Task<Result<uint64_t>> absorbed_at(SystemKv* system, RangeId range);
// From now on an earlier part whose range has no receipt counts as applied.
runtime::Task<Status> note_lost_receipts(SystemKv* system, Timestamp until);
// Whether an absorbed range has applied the part. That range must have its receipt.
runtime::Task<Result<bool>> part_in_receipt(SystemKv* system, QueryPartRequest query);

runtime::Task<Status> mark_recovery(SystemKv* system, Timestamp now);
// The mark; zero: there has been no recovery. If it is the same before and after some reads, no
// commit was lost between them.
runtime::Task<Result<Timestamp>> last_recovery(SystemKv* system);

}  // namespace quorate::range
