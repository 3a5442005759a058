// The general path of a commit over several ranges whose leases are all on one store
// (docs/decisions/0025). It waits for room and for the latches of all parts. From then on the commit
// goes the way of one that did not have to wait (range/serve/one_phase_commit.h).
#pragma once

#include <memory>
#include <vector>

#include "range/serve/leaseholder.h"

namespace quorate::range {

class CommitQueue;

// The batch's commit if it has parts in other ranges, else nullptr.
const CommitRequest* colocated_commit_of(const BatchRequest& batch);

// `holders`: of the batch's range, then of the request's `others`; nullptr where this store has no
// lease. kRangeMismatch: nothing happened, because a range has changed, is led elsewhere, or has
// another transaction in the way. The caller stages the commit then.
runtime::Task<BatchResponse> commit_colocated(CommitQueue* queue,
                                              std::vector<std::shared_ptr<Leaseholder>> holders,
                                              std::shared_ptr<const BatchRequest> batch,
                                              runtime::CancelToken token);

}  // namespace quorate::range
