// A commit of one row releases its lock when it is in the leader's log, and the next write of that
// row follows it there (safety: follows-in-log).
//
//     T1   lock ── read ── commit ── in the log ───────────── applied, answered
//     T2        waits for the lock ── reads T1's version ── commit ── in the log ── applied, answered
//
// The row stays latched until both are applied, so nobody else sees either version earlier.
#pragma once

#include "range/serve/lease.h"

namespace quorate::range {

// Whether the batch asks for it, and the store has room.
bool wants_early_release(Lease& lease, const BatchRequest& batch);
// In the step in which the commit enters the log. The caller removes it from RangeState::proposed
// when it releases the guard.
void release_early(Lease& lease, const std::shared_ptr<const BatchRequest>& batch,
                   Latches::Guard& guard, Timestamp commit_ts);

}  // namespace quorate::range
