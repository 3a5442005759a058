// Which latches a batch must hold while it is evaluated, and until its proposal is applied.
#pragma once

#include <vector>

#include "range/concurrency/latches.h"
#include "range/eval/evaluation.h"

namespace quorate::range {

// Does the batch perhaps propose something? Only such batches hold latches over a wait; others may
// be evaluated at once wherever their spans are free.
bool may_write(const BatchRequest& batch);
std::vector<Latch> latches_of(const BatchRequest& batch, Timestamp read_ts, const KeySpan& range);
// For batches that can't write: nothing that is held or waited for stands in the way.
bool free_to_evaluate(const Latches& latches, const BatchRequest& batch, Timestamp read_ts);
// The batch's only request, if that is a one-phase commit in this range which proves no reads.
const CommitRequest* plain_commit_of(const BatchRequest& batch);
// Whether it passes the latches of commits that have released their locks early.
bool follows_commits(const BatchRequest& batch);
// All keys of the batch lie in `span`.
bool lies_in(const BatchRequest& batch, const KeySpan& span);

// The same for one part of a one-phase commit, whose timestamp is at most `most`.
std::vector<Latch> latches_of_part(const CommitRows& rows, const TxnHeader& txn, Timestamp most);
bool lies_in(const CommitRows& rows, const KeySpan& span);

}  // namespace quorate::range
