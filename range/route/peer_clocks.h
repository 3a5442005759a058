// Asks the other nodes for their hybrid clocks, so that a transaction can choose a snapshot that no
// node finds uncertain (safety: observed).
#pragma once

#include "range/cluster/cluster.h"
#include "range/route/router.h"
#include "runtime/rpc.h"

namespace quorate::range {

// The handler of Method::kHybridClock. The request names the node that is meant, since another one
// may have taken its address.
runtime::Task<Result<Bytes>> tell_hybrid_clock(runtime::Hlc* clock, NodeId self, Bytes request);
// See Router::read_clocks().
runtime::Task<Router::ClockReadings> read_peer_clocks(runtime::Executor* executor,
                                                      runtime::Rpc* rpc, const Cluster* cluster,
                                                      runtime::Duration patience,
                                                      runtime::CancelToken token);

}  // namespace quorate::range
