// A commit over several ranges whose leases are all on one store: one request, one Raft entry for
// each range that is written, and one round of log syncs (docs/decisions/0025).
//
//     latch all parts ──► check all, choose the timestamp, prove the reads      in one step
//                              │
//                         propose each part: its versions and a PartRecord      in the same step
//                              │ all are applied             │ not all
//                              ▼                             ▼
//                         release the latches          each range decides by itself
//                                                      (range/serve/commit_parts.h)
//
// The transaction is committed if and only if every part's entry is (safety: all-parts). The
// anchor's part holds the commit record, so a resend is answered as in one range.
#pragma once

#include <memory>
#include <vector>

#include "range/serve/leaseholder.h"

namespace quorate::range {

// The batch's commit if it has parts in other ranges, else nullptr.
const CommitRequest* colocated_commit_of(const BatchRequest& batch);

// `holders`: of the batch's range, then of the request's `others`; nullptr where this store has no
// lease. kRangeMismatch: nothing happened, because a range has changed, is led elsewhere, or has
// another transaction in the way. The caller stages the commit then.
runtime::Task<BatchResponse> commit_colocated(std::vector<std::shared_ptr<Leaseholder>> holders,
                                              std::shared_ptr<const BatchRequest> batch,
                                              runtime::CancelToken token);

}  // namespace quorate::range
