// Which version of the catalog a transaction's statements use.
//
// With table locks each statement takes the node's newest one.
//
// Before the switch to them (leased_versions.cc) a transaction keeps its version under a lease, and
// schema changes wait for it. So it is dropped as soon as nothing rests on it, and given back before a
// wait for somebody who may be changing schemas.
#pragma once

#include "sql/context/state.h"

namespace quorate::sql {

class SessionContext;

class CatalogVersions final : public txn::ReadFence {
 public:
  CatalogVersions(SessionContext& session, TransactionState& state) : s_(session), t_(state) {}
  CatalogVersions(const CatalogVersions&) = delete;

  // Sets TransactionState::catalog, or brings it up to date. 3D000 where the database is gone.
  runtime::Task<Status> need_catalog();
  // The same without a wait. False: call the other.
  bool catalog_now();
  void drop_catalog();
  // At the end of a message: if no transaction is open, drops the catalog and the table locks.
  void leave_catalog();
  // Whether it rests on the node's newest version.
  bool is_newest() const;
  // Whether the session's role may connect to this database of the transaction's catalog.
  Status check_connect(const DatabaseDescriptor& database) const;
  bool may_be_stale(const Status& failure) const;
  runtime::Task<Result<bool>> catch_up();
  // Before a statement uses the tables. True: take the catalog anew, and analyze again.
  runtime::Task<Result<bool>> use_tables(TableUses used);

  // Whether the open transaction may read with its catalog as they are; else fit_catalog().
  bool catalog_fits() const;
  runtime::Task<Status> fit_catalog();
  // For a plan that starts: 40001 where a table may have been replaced between its snapshot and its
  // catalog, whichever is older.
  Status check_snapshot(const Plan& plan) const;
  // 40001 where its row locks may be on storage that was replaced during a wait.
  Status check_locks() const;
  // The same for a plan that has run, unless it can have locked nothing.
  Status check_locks(const Plan& plan) const {
    return plan.read_only && !plan.calls_routines ? Status() : check_locks();
  }
  // 40001 where a table may have been replaced by then.
  Status may_advance(Timestamp from, Timestamp to) const override;

  // --- before the switch ---
  // Before a wait for somebody who may wait for the transaction's versions.
  void give_back_catalog();
  // Whether a new snapshot would be read by a version that was replaced while the session waited for
  // an advisory lock. Then follow_replacement() takes the present one.
  bool replaced_during_wait() const;
  runtime::Task<Status> follow_replacement();
  runtime::Task<Result<bool>> wait_for_tables(std::vector<Oid> used);

 private:
  runtime::Task<Result<CatalogPtr>> past_catalog();
  runtime::Task<Result<CatalogPtr>> load_past_catalog();
  Status check_temporary_schema();
  bool meets_restore() const;
  Status note_restore();
  bool is_outdated() const;
  Status note_switch();

  bool needs_no_lease() const;
  bool leased_version_fits() const;
  runtime::Task<Status> fit_leased_version();
  Status check_leased_snapshot() const;
  Status check_leased_locks() const;
  Status may_advance_leased(Timestamp from, Timestamp to) const;
  Status check_unchanged_until(Timestamp time) const;

  SessionContext& s_;
  TransactionState& t_;
};

}  // namespace quorate::sql
