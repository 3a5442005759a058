// Joins the waits for row locks to those for advisory locks, so that one search finds a cycle
// through both. A cycle of row locks alone is found by the ranges (range/concurrency/deadlock.h).
#pragma once

#include "sql/services/advisory/lock_queue.h"
#include "sql/system/activity.h"

namespace quorate::sql::advisory {

// Which owners of claims wait for a row of which others, directly or through further sessions. The
// nodes answer at different moments, so a wait counts only if the same statement has it in both.
RowWaits row_waits(const Queues& queues, const Activity& before, const Activity& after);

}  // namespace quorate::sql::advisory
