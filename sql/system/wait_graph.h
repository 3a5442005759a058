// Who waits for whom among the cluster's sessions, as far as table locks are concerned.
#pragma once

#include "sql/catalog/locks/lock_wait.h"
#include "sql/system/activity.h"

namespace quorate::sql {

void add_blocker(SessionRow* waiter, int32_t pid);
// Fills in SessionRow::blocked_by and queued_behind for those that wait for a table.
void add_table_blockers(Activity* activity);
// 0: it waits for no table.
int64_t table_wait_began(const SessionRow& session);

// For a session that waits for a table, over waits of all kinds. Only those count that both pictures
// show. The victim of a deadlock is the last one on it that began to wait for a table.
locks::Cycle find_cycle(const Activity& before, const Activity& after, int32_t pid);

}  // namespace quorate::sql
