// What a statement runs in: the state of its session, and the parts that work on it.
//
//     state.h               what is remembered, by its lifetime
//     transaction_block.h   begin, savepoints, commit and rollback; participant.h for features
//     catalog_versions.h    the version of the catalog that the transaction uses
//     table_locks.h         the locks on the tables of its statements
//     preparer.h            from text to a plan
//     plan_runner.h         from a plan to rows
//     statement_run.h       when and how a statement runs again
//     portals.h             plans that stop halfway
//     statement_meter.h     what the statement has cost; tracer.h: where it has been
//
// One a session, on its reactor. It knows no protocol, no service and no statement without a plan.
#pragma once

#include "base/memory.h"
#include "base/work_meter.h"
#include "sql/context/catalog_versions.h"
#include "sql/context/delegation.h"
#include "sql/context/node_context.h"
#include "sql/context/plan_runner.h"
#include "sql/context/portals.h"
#include "sql/context/preparer.h"
#include "sql/context/session_types.h"
#include "sql/context/state.h"
#include "sql/context/statement_meter.h"
#include "sql/context/table_locks.h"
#include "sql/context/tracer.h"
#include "sql/context/transaction_block.h"
#include "sql/exec/row_group.h"
#include "sql/exec/write/change_sink.h"
#include "sql/routine/runner.h"
#include "sql/schema/schema_change.h"
#include "sql/system/catalog_reader.h"

namespace quorate::sql {

class SessionContext final : public CatalogNames, public RightsSource, public RoleCatalog {
 public:
  SessionContext(NodeContext& node, SessionState state);
  SessionContext(const SessionContext&) = delete;
  // Rolls back what is open. Before anything goes that executions and participants look at.
  void close();

  NodeContext& node;
  SessionState state;
  TransactionState transaction{&node.catalog.table_locks()};
  StatementState statement;

  Settings& settings = state.settings;
  SessionRoles roles{*this, settings, state.roles};
  SessionTypes types{*this};
  EvalContext eval;
  SessionUsage usage{node.usage, state.database};

  TransactionBlock block{*this, transaction};
  CatalogVersions versions{*this, transaction};
  TableLocks tables{*this, transaction};
  Preparer preparer{*this};
  PlanRunner runner{*this};
  Portals portals{*this};
  StatementMeter meter{*this};
  Tracer tracer{*this};
  std::unique_ptr<ChangeSink> changes;  // sql/context/change_recorder.h

  // --- set by the session ---
  routine::Runner* routines = nullptr;
  SessionLists* lists = nullptr;
  Delegation* delegation = nullptr;  // null: all statements run here
  std::function<void()> decline;     // of a delegate: cancels what runs, and gives it back
  runtime::CancelToken cancel;       // of the running call
  ResultSink* client = nullptr;      // of the running call; null: it has none
  std::string_view client_text;      // of the running call; may be empty
  std::function<void()> terminate;   // ends the connection; empty: it can't be ended

  bool in_routine() const { return routines->depth > 0; }
  // Before anything that a delegate can't do for its session.
  Status require_own_session() const {
    if (!decline) return Status();
    decline();
    return cancel.status();
  }
  bool is_traced() const {
    return transaction.tracing != nullptr || settings.typed().trace_consensus;
  }
  // Whether a function may wait here. It may not while a literal or a parameter is read.
  bool may_wait() const { return runtime::Fiber::inside() && routines->may_wait; }
  // The one way for a function to wait. Gives the Status or Result of `work`.
  template <class T>
  T await(runtime::Task<T> work) {
    if (runner.row_group != nullptr) runner.row_group->dissolve();
    return await_in_group(std::move(work));
  }
  // The same for a wait that tells the statement nothing about other sessions (sql/exec/row_group.h).
  template <class T>
  T await_in_group(runtime::Task<T> work) {
    if (!may_wait()) return unimplemented("a function that waits in this place");
    const AllocationLimit::Lifted lifted;  // of the calling expression
    const TypeScope none(nullptr);
    const Interruptible below(false);  // no exception may pass through txn/
    ++eval.waits;
    return runtime::Fiber::wait(std::move(work));
  }

  // The error of an attempt that must be planned again (sql/context/statement_run.h).
  Status outdated_plan() {
    statement.restart_reason = RestartReason::kChangedCatalog;
    return concurrent_schema_change();
  }

  // --- settings ---
  // Brings `eval` up to date with them.
  void follow_settings();
  // Takes the defaults of flags and of ALTER SYSTEM, unless a transaction is open.
  void take_server_defaults();
  void undo_settings(size_t mark);
  // The name and value to store for a routine's SET clause. Without values: what SHOW gives.
  Result<std::pair<std::string, std::string>> setting_value(const std::string& name,
                                                            const std::vector<std::string>& values);

  // --- names ---
  // The name of the session's database in the catalog that the statement sees.
  std::string database_name() const;
  // With "$user" replaced and the temporary schema in its place, for the analyzer.
  std::vector<std::string> search_path() const;
  std::vector<std::string> current_schemas(bool implicit) const;
  CatalogReader reader() const;
  Result<Oid> resolve(Oid type, std::string_view name) const override;
  std::string name_of(Oid type, Oid object) const override;
  bool qualify_configuration(std::string* name) const override;
  StatisticsPtr table_statistics(const TableDescriptor& table) const;
  DdlContext ddl_context();

  // --- rights ---
  CatalogPtr present() const override;
  Oid database_oid() const override { return state.database; }
  Rights rights() const override { return roles.rights(); }
  bool may_read(const TableDescriptor& table, ColumnId column) const override;
  // 42501 unless the current role holds one of the privileges.
  Status require(Oid object, uint32_t privileges) const;
  std::string current_user() const { return role_name(*present(), roles.current()); }

  // --- telling ---
  void notice(ResultSink* sink, std::string_view severity, const Status& s) const;
  void warn(ResultSink* sink, SqlState code, std::string message) const;
  void audit(std::string_view event, std::string_view text, const Status& outcome) const;

  int64_t clock_micros() const;         // since 2000-01-01
  int64_t time_of(Timestamp at) const;  // what clock_micros() was then
  uint64_t random_u64() const;
  // A statement's defect, where a fault point wants one (base/defect.h).
  void perhaps_fail_check() const;

 private:
  Result<std::pair<std::string, std::string>> check_stored_setting(
      const std::string& name, const std::vector<std::string>& values);
};

}  // namespace quorate::sql
