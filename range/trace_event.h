// What a response tells about the way of its batch (docs/explain.md). None of it enters the log.
#pragma once

#include "base/bytes.h"
#include "base/ids.h"

namespace quorate::range {

enum class TraceKind : uint8_t {
  kServed = 0,      // the batch's whole time at the leaseholder
  kRedirected = 1,  // `node` does not hold the lease; `count` tries
  kNoAnswer = 2,    // from `node`; `count` tries
  kLatchWait = 3,   // on `key`, for `txn`, which runs on `node`
  kLockWait = 4,    // likewise
  kIntentWait = 5,  // likewise
  kStall = 6,       // for a checkpoint to free memory
  kProposal = 7,    // until it is applied; `count` replicas vote
  kConflict = 8,    // `txn` of `node` changed or locked `key`. Sent for untraced batches too
};
constexpr TraceKind last_value(TraceKind) { return TraceKind::kConflict; }

struct TraceEvent {
  TraceKind kind = TraceKind::kServed;
  // From the batch's arrival at the leaseholder; the router shifts it to the start of its send().
  int64_t start_ns = 0, duration_ns = 0;
  NodeId node;
  TxnId txn;
  Bytes key;
  uint64_t proposal = 0;  // Command::id_low
  uint32_t count = 0;
  template <class A>
  void serialize(A& a) {
    a(kind, start_ns, duration_ns, node, txn, key, proposal, count);
  }
};

}  // namespace quorate::range
