// The session as its routines see it (sql/routine/host.h).
#pragma once

#include "sql/auth/call_rights.h"
#include "sql/commands/command_context.h"
#include "sql/context/plan_choice.h"
#include "sql/context/statement_run.h"
#include "sql/routine/runner.h"

namespace quorate::sql {

class RoutineHost final : public routine::Host {
 public:
  RoutineHost(SessionContext& session, SessionServices& services)
      : s_(session), services_(services) {}

  EvalContext& eval() override { return s_.eval; }
  const CatalogPtr& catalog() const override { return s_.transaction.catalog; }
  AnalyzeContext analyze_context() override { return s_.preparer.analyze_context(); }
  const std::string& plan_key() override { return s_.preparer.cache_prefix(); }
  bool key_tells_catalog() const override { return catalog().get() == s_.node.catalog.newest(); }
  std::pair<uint64_t, Oid> settings_and_role() const override {
    return {s_.settings.changes(), s_.roles.current()};
  }
  std::optional<std::string> setting(std::string_view name) const override {
    return s_.settings.find(name);
  }
  Status notice(std::string_view severity, const Status& notice) override;
  Status breathe() override;
  void follow_settings() override { s_.follow_settings(); }
  Status nested(absl::FunctionRef<Status()> work) override;
  Status as_routine(const RoutineDescriptor& r, absl::FunctionRef<Status()> work) override;
  Oid begin_key_action(Oid owner) override { return s_.roles.begin_key_action(owner); }
  void end_key_action(Oid before) override { s_.roles.end_key_action(before); }
  Status restricted(Oid owner, absl::FunctionRef<Status()> work) override;
  Status may_call(const RoutineDescriptor& r, Oid role) override {
    const TransactionState& t = s_.transaction;
    return call_rights_.check(t.visible, t.in_past, t.in_past && t.modes.as_of_named, r, role);
  }
  Status subtransaction(absl::FunctionRef<Status()> work) override;
  bool may_end_transaction() const override { return s_.statement.top_level_call; }
  Status end_transaction(bool commit, bool chain) override;
  Result<PlanRef> plan(const ParsedStatement& parsed, Variables* names, bool* cacheable) override;
  bool try_use(const Plan& plan) override { return !runner.may_wait || s_.tables.try_use(&plan); }
  Status repeat_for_partitions(absl::FunctionRef<Status()> attempt,
                               absl::FunctionRef<Status()> plan_again) override;
  Status lock_all_partitions(const Plan& plan) override;
  Result<PlanRef> lock_partitions(const PlanRef& plan, std::span<const Datum> params) override;
  Status begin_statement(const Plan& plan) override;
  void fill_exec(ExecContext* exec, std::span<const Datum> params) override {
    s_.runner.fill_exec(exec, params);
  }
  Result<std::unique_ptr<Execution>> start(const PlanRef& plan, ExecContext* exec,
                                           std::span<const Datum> params) override;
  Result<std::unique_ptr<Execution>> start_on_partitions(const PlanRef& plan, ExecContext* exec,
                                                         std::span<const Datum> params) override;
  Result<routine::UtilityResult> run_utility(const ParsedStatement& parsed,
                                             Variables* names) override;
  Result<PlanRef> plan_with_keys(const ParsedStatement& query, Variables* names,
                                 PlanRef plan) override;
  Status open_cursor(std::string* name, const ParsedStatement& query, Variables* names,
                     PlanRef plan, PlanRef keyed, std::vector<Datum> params, bool scroll) override;
  Result<routine::UtilityResult> fetch(const FetchStatement& fetch) override;
  Result<std::optional<std::vector<Datum>>> current_row(const std::string& cursor,
                                                        const TableDescriptor& table,
                                                        CursorPosition* position) override {
    return s_.portals.current_row(cursor, table, position);
  }
  Status close_cursor(const std::string& name) override;
  Result<std::unique_ptr<RowGenerator>> verify(const Datum* relation) override;

  routine::Runner runner{*this};

 private:
  // Runs a statement as in a transaction block.
  Result<routine::UtilityResult> collect(
      const ParsedStatement& parsed,
      const std::function<runtime::Task<Status>(commands::CommandContext)>& run);
  Status savepoint(TransactionStatement::Kind kind);
  Status during_schema_change(absl::FunctionRef<Status()> work);

  SessionContext& s_;
  SessionServices& services_;
  StatementRun* partition_run_ = nullptr;  // of the innermost repeat_for_partitions()
  uint64_t levels_ = 0;                    // of nested()
  CallRights call_rights_{s_, s_.roles};
};

}  // namespace quorate::sql
