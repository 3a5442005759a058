// The locks on the tables that a session's statements use (safety: lock-before-use).
//
// A statement resolves its names, locks the tables, and then takes its snapshot. If the catalog has
// changed by then it is planned again. A snapshot that is older than a table's storage moves on, or
// the statement gets 40001. One that is older than an index reads without it (safety:
// scan-after-grant). At REPEATABLE READ, a transaction keeps a partition that it had when DETACH
// CONCURRENTLY began (safety: detach-waits).
#pragma once

#include "sql/context/state.h"

namespace quorate::sql {

class SessionContext;

class TableLocks {
 public:
  TableLocks(SessionContext& session, TransactionState& state) : s_(session), t_(state) {}
  TableLocks(const TableLocks&) = delete;

  // For a statement that was made by the transaction's catalog, without a wait. False: make it again.
  bool try_use(const Plan* plan) {
    if (plan == nullptr || plan->tables == nullptr || !apply()) return true;
    const TableUsesPtr& tables = first_locks(*plan);
    return t_.locks.holds(tables) || try_lock(tables);
  }
  // Whether the plan's partitions are locked only when it reaches them (partition_locks.h).
  bool locks_on_demand(const Plan& plan) const { return plan.named_tables != nullptr && apply(); }
  // What must be locked before the values of its parameters are known.
  const TableUsesPtr& first_locks(const Plan& plan) const {
    return locks_on_demand(plan) ? plan.named_tables : plan.tables;
  }
  // In the middle of a statement, without a wait. False: they are closed, or newer than its snapshot.
  bool try_lock_late(TableUses tables);
  // The same with waits. True: take the catalog anew, and analyze again.
  runtime::Task<Result<bool>> use(TableUsesPtr tables);
  // Only locks. True: the transaction lacked some.
  runtime::Task<Result<bool>> lock(TableUses tables, bool nowait = false);
  runtime::Task<Status> wait_for_holders(TableUses tables);
  // Lock a sequence in the middle of a statement, which is not planned again. False: call
  // lock_sequence().
  bool try_lock_sequence(const TableUsesPtr& sequence);
  runtime::Task<Status> lock_sequence(TableUsesPtr sequence);
  // Waits for an expired lease to be renewed. Fails with 40001 if the locks were lost with it.
  runtime::Task<Status> confirm_lease();
  // For a plan that starts. 40001 where its snapshot does not fit its tables.
  // `on_demand`: the caller locks the partitions that it reaches, if there are any.
  Status check_start(const Plan& plan, bool on_demand = false) const;
  // 40001 unless the locks count at that time.
  Status check_lease(Timestamp time) const;
  // 40001 if the snapshot may not leave `from`: see UnseenChanges. Locks from `mark` on are unused yet.
  Status check_move(Timestamp from, size_t mark = SIZE_MAX) const;
  // What a commit must stay below.
  const LeaseTermPtr& term() const;

  // Waits a moment for its claims to be gone, so that the next statement of any session finds them so.
  runtime::Task<void> release_since(size_t mark);
  runtime::Task<void> await_release(std::shared_ptr<runtime::Event> gone);
  // For pg_locks. What it waits for comes last.
  std::vector<TableLockRow> list() const;

 private:
  enum class Fit : uint8_t { kFits, kNewerPart, kNewerTable };
  bool apply() const;
  bool try_lock(const TableUsesPtr& tables);
  // Against the present snapshot. Adds the tables that have newer parts, which can be hidden.
  Fit fit_of(const TableUses& tables, std::vector<Oid>* indexed) const;
  // The same as far as the statement can still do something about it.
  Fit fit_before_start(const TableUses& tables, std::vector<Oid>* indexed) const;
  void hide_newer_parts(const std::vector<Oid>& tables);
  Status forget_lost();
  locks::WaitOptions wait_options(bool nowait);
  runtime::Task<locks::Cycle> look_for_cycle();
  runtime::Task<ActivityPtr> gather_waits();

  SessionContext& s_;
  TransactionState& t_;
};

}  // namespace quorate::sql
