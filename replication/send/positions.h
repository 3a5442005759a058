// Positions that are taken from the cluster. On the store's reactor.
#pragma once

#include "range/route/range_router.h"

namespace quorate::replication {

using Position = runtime::Task<Result<Timestamp>>;

// No acknowledged commit lies above it. With several nodes it is ahead by the bound on their clocks.
Position above_all_commits(range::RangeRouter* router, runtime::CancelToken token);
// The same, once it is past.
Position reach_present(range::RangeRouter* router, runtime::CancelToken token);
// A recent one whose closing pushes no short transaction.
Position closable_position(range::RangeRouter* router, runtime::CancelToken token);
// Afterwards no row or schema change commits at or below `position`. It waits without a limit.
runtime::Task<Status> close_tables(range::RangeRouter* router, Timestamp position,
                                   runtime::CancelToken token);

// range::last_recovery(). A slot is lost when this changes.
Position recovery_mark(range::RangeRouter* router, runtime::CancelToken token);
inline constexpr char kLostByRecovery[] = "a recovery of the cluster may have lost commits";

}  // namespace quorate::replication
