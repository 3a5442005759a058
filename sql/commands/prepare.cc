// PREPARE, EXECUTE and DEALLOCATE.
#include "sql/commands/dispatch.h"
#include "sql/commands/handlers.h"
#include "sql/context/prepared_moment.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

Status no_prepared(const std::string& name) {
  return Status(StatusCode::kNotFound, sqlstate::kInvalidSqlStatementName,
                "prepared statement \"" + name + "\" does not exist");
}

Task<Result<StatementRef>> described_statement(SessionContext* session,
                                               PreparedStatement* prepared) {
  TrialMoment moment(*session);
  co_return co_await moment.current(prepared);
}

Task<Result<std::vector<ExprPtr>>> execute_arguments(SessionContext* session,
                                                     PreparedStatement* prepared,
                                                     const ExecuteStatement* s) {
  TrialMoment moment(*session);
  CO_ASSIGN_OR_RETURN(const StatementRef target, co_await moment.current(prepared));
  if (session->transaction.catalog == nullptr)
    CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
  AnalyzeContext context = session->preparer.analyze_context();
  co_return analyze_execute_args(*s, target->params, context);
}

}  // namespace

Task<Status> prepare(CommandContext call, const PrepareStatement* s) {
  SessionContext& session = call.session;
  if (session.state.prepared.contains(s->name)) {
    co_return Status(StatusCode::kAlreadyExists, sqlstate::kDuplicatePreparedStatement,
                     "prepared statement \"" + s->name + "\" already exists");
  }
  CO_RETURN_IF_ERROR(session.preparer.check_room_for_statement());
  auto prepared = std::make_shared<PreparedStatement>();
  prepared->parsed = s->body;
  prepared->declared = s->params;
  prepared->statement = call.statement->parsed.source();
  prepared->made = session.eval.statement_micros;
  CO_RETURN_IF_ERROR(co_await described_statement(&session, prepared.get()));
  session.state.prepared[s->name] = std::move(prepared);
  ++session.statement.irreversible_calls;
  co_return co_await call.finish();
}

// The statement that EXECUTE names, and its arguments' values.
Task<Result<StatementRef>> execute_target(SessionContext* session, const ExecuteStatement* s,
                                          std::vector<Datum>* params, bool alone) {
  auto found = session->state.prepared.find(s->name);
  if (found == session->state.prepared.end() || found->second->empty)
    co_return no_prepared(s->name);
  std::shared_ptr<PreparedStatement> prepared = found->second;
  const std::span<const Datum> no_params;
  if (s->arguments == 0 && prepared->current->params.empty())
    co_return co_await current_to_run(session, prepared.get(), no_params, alone);
  auto args = co_await execute_arguments(session, prepared.get(), s);
  if (!args.ok()) co_return args.status();
  for (const ExprPtr& e : *args) {
    Result<CompiledExpr> compiled =
        CompiledExpr::compile(*e, [](const Expr&) -> std::optional<Slot> { return std::nullopt; });
    if (!compiled.ok()) co_return compiled.status();
    if (session->transaction.catalog == nullptr && compiled->constant() == nullptr)
      CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
    CO_ASSIGN_OR_RETURN(params->emplace_back(), compiled->value_for({}, &session->eval));
  }
  // An argument may have changed the schema, or waited while another session did.
  co_return co_await current_to_run(session, prepared.get(), *params, alone);
}

Task<Status> execute(CommandContext call, const ExecuteStatement* s) {
  std::vector<Datum> params;
  Result<StatementRef> target =
      co_await execute_target(&call.session, s, &params, call.ends_transaction());
  if (!target.ok()) co_return target.status();
  CommandContext inner = call;
  inner.statement = *target;
  inner.params = params;
  co_return co_await run_statement(inner);
}

Task<Result<Columns>> describe_execute(SessionContext* session, const ExecuteStatement* s) {
  const auto found = session->state.prepared.find(s->name);
  if (found == session->state.prepared.end() || found->second->empty)
    co_return no_prepared(s->name);
  const std::shared_ptr<PreparedStatement> prepared = found->second;
  CO_ASSIGN_OR_RETURN(const StatementRef target,
                      co_await described_statement(session, prepared.get()));
  co_return target->plan != nullptr ? target->plan->columns : Columns();
}

Task<Status> deallocate(CommandContext call, const DeallocateStatement* s) {
  SessionContext& session = call.session;
  ++session.statement.irreversible_calls;
  if (s->name.empty()) {
    session.state.prepared.clear();
    co_return co_await call.finish();
  }
  auto found = session.state.prepared.find(s->name);
  if (found == session.state.prepared.end()) co_return no_prepared(s->name);
  session.state.prepared.erase(found);
  co_return co_await call.finish();
}

}  // namespace quorate::sql::commands
