// Serves a one-phase commit at the leaseholder of its anchor (range/serve/one_phase_commit.h).
//
//     admission ──► evaluation ──► the store's queue ──► answer
//         ▲             │
//         └─────────────┘ releases its latches, waits for a lock or an intent
//
// A commit over several ranges does not wait for other transactions. It is answered with
// kRangeMismatch then, and also if one of its ranges has changed or is led elsewhere. Nothing has
// happened, and its coordinator stages it (docs/decisions/0025-colocated-commits.md).
#pragma once

#include "range/serve/intent_resolver.h"
#include "range/serve/lease_history.h"

namespace quorate::range {

// Parts of the anchor's leaseholder, which the caller keeps alive.
struct CommitAnchor {
  Lease& lease;
  IntentResolver& intents;
  const LeaseHistory& history;
};

// The task may be destroyed at any time. A commit that is in the queue goes on without it.
runtime::Task<BatchResponse> serve_commit(CommitAnchor anchor,
                                          std::shared_ptr<const BatchRequest> batch,
                                          runtime::CancelToken token);

}  // namespace quorate::range
