// Which version of the catalog a transaction's statements use.
//
// Each statement takes the node's newest one, and table locks keep its tables as they are. A
// transaction AS OF SYSTEM TIME has the version of that time.
#pragma once

#include "sql/context/state.h"

namespace quorate::sql {

class SessionContext;

class CatalogVersions final : public txn::ReadFence {
 public:
  CatalogVersions(SessionContext& session, TransactionState& state) : s_(session), t_(state) {}
  CatalogVersions(const CatalogVersions&) = delete;

  // Sets TransactionState::catalog, or brings it up to date. The first call binds the session to
  // the database that the client named, or fails with 3D000. Once that database is dropped, the
  // call ends the session with 57P01.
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
  // The session's database in any version of the catalog, whatever its name is there. Null if that
  // version does not have it.
  const DatabaseDescriptor* own_database_in(const CatalogData& catalog) const;
  bool may_be_stale(const Status& failure) const;
  runtime::Task<Result<bool>> catch_up();
  // Before a statement uses the tables. True: take the catalog anew, and analyze again.
  runtime::Task<Result<bool>> use_tables(TableUses used);

  // Whether the open transaction may read with its catalog as they are; else fit_catalog().
  bool catalog_fits() const;
  runtime::Task<Status> fit_catalog();
  // 40001 where it holds row locks, and may have lost the locks on their tables.
  Status check_locks() const;
  // The same for a plan that has run, unless it can have locked nothing.
  Status check_locks(const Plan& plan) const {
    return plan.read_only && !plan.calls_routines ? Status() : check_locks();
  }
  // 40001 where a table may have been replaced by then.
  Status may_advance(Timestamp from, Timestamp to) const override;

 private:
  runtime::Task<Result<CatalogPtr>> past_catalog();
  Status follow_database();
  Status choose_past_database();
  Status check_temporary_schema();
  Status note_restore(const CatalogData& present);
  Status end_session(std::string why);
  bool is_outdated() const;

  SessionContext& s_;
  TransactionState& t_;
};

}  // namespace quorate::sql
