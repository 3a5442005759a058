// Locks only those partitions that a statement reaches (safety: partition-on-demand).
//
// The statement has locked the tables that it names (Plan::named_tables). Before it starts, it locks
// the partitions that its scans may read with the values of its parameters. The partition that a new
// row goes to, or in which it looks for its parent, is known only later, and is locked then, without
// a wait. If that is not possible, or if the partition has changed since the plan was made, the
// statement is undone. It then waits for the partition, is planned again and starts over.
#pragma once

#include "runtime/task.h"
#include "sql/exec/execution.h"
#include "sql/plan/cached_statement.h"

namespace quorate::sql {

class SessionContext;

// Whether the caller can undo the statement and run it again.
enum class Restart : uint8_t { kPossible, kImpossible };

// Whether it may find a partition to lock while it runs.
inline bool may_reach_partitions_late(const Plan& plan) {
  return plan.command != Command::kSelect || plan.writes_in_with;
}

// Locks the partitions that the statement reads, and those that its last attempt has wanted. One that
// writes and cannot restart locks all. Fails with RestartReason::kChangedCatalog if it must be planned
// again.
runtime::Task<Status> lock_reached_partitions(SessionContext* session, PlanRef plan,
                                              std::span<const Datum> params, Restart restart);
// Replaces the statement after such a failure.
runtime::Task<Status> plan_for_partitions(SessionContext* session, StatementRef* statement,
                                          std::span<const Datum> params);
// Does both until the plan holds. For a statement that cannot restart.
runtime::Task<Status> lock_partitions(SessionContext* session, StatementRef* statement,
                                      std::span<const Datum> params);

// For an execution of a plan whose partitions were locked so. If it cannot lock another, it fails with
// RestartReason::kFurtherPartition and leaves StatementState::wanted_partitions.
void lock_partitions_on_demand(SessionContext* session, const PlanRef& plan, ExecContext* exec);

}  // namespace quorate::sql
