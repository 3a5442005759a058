// The session as its routines see it (sql/routine/host.h).
#pragma once

#include "sql/auth/call_rights.h"
#include "sql/routine/runner.h"
#include "sql/session/session_impl.h"

namespace quorate::sql {

class SessionImpl::RoutineHost final : public routine::Host, public SessionEffects {
 public:
  explicit RoutineHost(SessionImpl& session) : s_(session) {}

  EvalContext& eval() override { return s_.eval_; }
  const CatalogPtr& catalog() const override { return s_.catalog_; }
  AnalyzeContext analyze_context() override { return s_.analyze_context(); }
  const std::string& plan_key() override { return s_.cache_prefix(); }
  std::optional<std::string> setting(std::string_view name) const override {
    return s_.settings_.find(name);
  }
  Status notice(std::string_view severity, const Status& notice) override;
  Status breathe() override;
  void follow_settings() override;
  Status await_missing() override;
  Status nested(const std::function<Status()>& work) override;
  Status as_routine(const RoutineDescriptor& r, const std::function<Status()>& work) override;
  Oid switch_role(Oid role) override { return s_.world_.roles.exchange_definer(role); }
  Status restricted(Oid owner, const std::function<Status()>& work) override;
  Status may_call(const RoutineDescriptor& r, Oid role) override {
    return call_rights_.check(s_.world_.catalog, s_.world_.in_past, r, role);
  }
  Status subtransaction(const std::function<Status()>& work) override;
  bool may_end_transaction() const override { return top_level_call; }
  Status end_transaction(bool commit, bool chain) override;
  Result<PlanRef> plan(const ParsedStatement& parsed, Variables* names, bool* cacheable) override;
  Status begin_statement(const Plan& plan) override;
  void fill_exec(ExecContext* exec, std::span<const Datum> params) override {
    s_.fill_exec(exec, params);
  }
  Result<routine::UtilityResult> run_utility(const ParsedStatement& parsed,
                                             Variables* names) override;
  Status open_cursor(std::string* name, const ParsedStatement& query, Variables* names,
                     PlanRef plan, std::vector<Datum> params, bool scroll) override;
  Result<routine::UtilityResult> fetch(const FetchStatement& fetch) override;
  Status close_cursor(const std::string& name) override;
  Result<std::unique_ptr<RowGenerator>> verify(
      const Datum* relation) override;  // session_verify.cc

  // --- statement_effects.cc ---
  Mark mark_effects() const override;
  bool can_undo_effects(const Mark& mark) const override;
  void undo_effects(const Mark& mark) override;

  // --- for the session ---
  bool running() const { return runner.depth > 0; }
  void release_catalog();
  // Before a statement is run again.
  void undo_settings(size_t mark) {
    s_.settings_.rollback_to(mark);
    follow_settings();
  }
  // Whether a statement without a plan may reach a routine, and so needs a fiber.
  bool may_be_called(const Statement& statement) const;
  // Checks the body of a new routine.
  Status check_body(Statement* statement, const ParsedStatement& parsed);
  // A SET clause's name and value as SHOW gives them. No values: FROM CURRENT.
  Result<std::pair<std::string, std::string>> setting_value(const std::string& name,
                                                            const std::vector<std::string>& values);
  // Before DDL in a transaction. 55006 if a statement around it uses one of its tables.
  Status before_ddl(const Ddl& ddl, const DdlContext& c);
  // Of a TRUNCATE: the tables that have triggers.
  std::vector<TablePtr> truncated_with_triggers(const Ddl& ddl, const DdlContext& c) const;
  Status truncate(const Ddl& ddl, const std::vector<TablePtr>& tables, DdlContext* c);

  routine::Runner runner{*this};
  ResultSink* client = nullptr;    // of the running call of the session
  Variables* variables = nullptr;  // of the statement that is being analyzed
  bool top_level_call = false;
  std::vector<Oid> offline_tables;  // that made a routine's statement fail
  std::weak_ptr<const VerifyProgress> verifying;

 private:
  class Verifier;
  // Runs a statement as in a transaction block.
  Result<routine::UtilityResult> collect(
      const ParsedStatement& parsed, const std::function<runtime::Task<Status>(Invocation)>& run);
  Status savepoint(TransactionStatement::Kind kind);
  Status during_schema_change(const std::function<Status()>& work);

  friend struct MovedSession;
  SessionImpl& s_;
  uint64_t levels_ = 0, unnamed_cursors_ = 0;
  bool in_schema_change_ = false;
  std::string_view utility_tag_;
  CallRights call_rights_{s_.world_, s_.world_.roles};
};

}  // namespace quorate::sql
