// The commands of a merge, made from the replicas of one store (range/upkeep/merger.h).
#pragma once

#include "range/store/replica.h"

namespace quorate::range {

Result<std::optional<MergeState>> stored_merge_state(storage::ReadView& view, RangeId range);
// Whether the span ends directly behind a stored row, so that the row's old versions and the records
// of the transactions that it anchors lie in the next range. Release 0.3 could split there. Such
// ranges merge whatever their size, load and pins (safety: row-boundary).
bool ends_inside_row(storage::Engine& engine, const KeySpan& span);
// Why `left` cannot absorb `right` now. Both must be led here, and have their voters on the same
// stores. `right` may be frozen.
Status check_pair(Replica* left, const Replica* right);
// Whether a receipt of this generation ends the replica, which may be null. Not if a recovery has
// revived it since.
bool is_absorbed(const Replica* replica, uint64_t receipt);

Command state_command(const Replica& replica, MergeState state);
Result<Command> freeze_command(Replica* left, const Replica& right, uint64_t left_generation);
Result<Command> absorb_command(Replica& left, const Replica* right, uint64_t right_generation);

}  // namespace quorate::range
