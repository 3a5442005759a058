#include "sql/commands/dispatch.h"

#include "base/defect.h"
#include "base/work_meter.h"
#include "sql/analyze/reached_tables.h"
#include "sql/auth/restricted.h"
#include "sql/commands/command_table.h"
#include "sql/commands/schema_change.h"
#include "sql/context/plan_choice.h"

namespace quorate::sql::commands {

using runtime::Task;

Task<Result<Statement>> analyze_command(CommandContext call) {
  SessionContext& session = call.session;
  const CachedStatement& statement = *call.statement;
  CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
  // A view or a body keeps what its names mean now, also if another node has just changed that.
  if ((statement.tag == "CREATE VIEW" || statement.tag.ends_with("MATERIALIZED VIEW") ||
       statement.tag == "CREATE FUNCTION" || statement.tag == "CREATE PROCEDURE") &&
      session.transaction.txn == nullptr && !session.transaction.modes.as_of) {
    Result<bool> newer = co_await session.versions.catch_up();
    if (!newer.ok()) co_return newer.status();
  }
  Result<Statement> bound(Status(internal_error("not analyzed")));
  for (bool caught_up = false;;) {
    AnalyzeContext context = session.preparer.analyze_context(statement);
    bound = interruptibly([&] { return analyze_statement(statement.parsed, context); });
    TableUses used = std::move(context.used_tables);
    if (bound.ok())
      for (const Status& s : context.notices) session.notice(call.sink, "NOTICE", s);
    // These plan their query themselves.
    if (bound.ok() && !session.transaction.modes.as_of &&
        (std::holds_alternative<CopyStatement>(bound->body) ||
         std::holds_alternative<ExplainStatement>(bound->body) ||
         std::holds_alternative<CreateTableAsStatement>(bound->body))) {
      if (auto* copy = std::get_if<CopyStatement>(&bound->body)) {
        TableUses& named = context.named_tables;
        CO_RETURN_IF_ERROR(
            add_reached_tables(*session.transaction.catalog, *copy->query, &used, &named));
        copy->tables = used;
        // COPY TO is planned again by the text of its query.
        if ((copy->from || copy->body) &&
            session.preparer.plan_context(used, named).named_tables != nullptr)
          used = named;
        copy->named_tables = used;
      }
      CO_ASSIGN_OR_RETURN(const bool waited, co_await session.versions.use_tables(std::move(used)));
      if (!waited) break;
      CO_RETURN_IF_ERROR(co_await session.versions.need_catalog());
      continue;
    }
    if (bound.ok() || caught_up || !session.versions.may_be_stale(bound.status())) break;
    caught_up = true;
    CO_ASSIGN_OR_RETURN(const bool newer, co_await session.versions.catch_up());
    if (!newer) break;
  }
  co_return std::move(bound);
}

namespace {

// Of the open transaction, or of the one that the statement would begin.
bool would_be_read_only(const SessionContext& session) {
  const TransactionState& t = session.transaction;
  if (t.txn != nullptr || t.modes.read_only) return t.is_read_only();
  return session.settings.typed().default_read_only;
}

// Several statements in one string count as a block.
bool in_block_or_string(const CommandContext& call) {
  const TransactionState& t = call.session.transaction;
  return t.in_block() || (t.block == Block::kImplicit && !call.extended);
}

Status check_rules(const CommandContext& call, const CommandRules& rules) {
  const SessionContext& session = call.session;
  const std::string_view tag = rules.tag.empty() ? call.statement->tag : rules.tag;
  if (rules.in_block == InBlock::kRequired && !in_block_or_string(call))
    return outside_of_block(tag);
  if (rules.in_block == InBlock::kAlone && session.in_routine())
    return failed_precondition(std::string(tag) + " cannot be executed from a function",
                               sqlstate::kActiveSqlTransaction);
  if ((rules.in_block == InBlock::kRefused && session.transaction.in_block()) ||
      (rules.in_block == InBlock::kAlone && !runs_alone(call)))
    return failed_precondition(std::string(tag) + " cannot run inside a transaction block",
                               sqlstate::kActiveSqlTransaction);
  if (rules.writes && would_be_read_only(session))
    return failed_precondition("cannot execute " + std::string(tag) + " in a read-only transaction",
                               sqlstate::kReadOnlySqlTransaction);
  return Status();
}

Task<Status> analyze_and_run(CommandContext call) {
  SessionContext& session = call.session;
  const CachedStatement& statement = *call.statement;
  CO_ASSIGN_OR_RETURN(Statement bound, co_await analyze_command(call));
  CO_ASSIGN_OR_RETURN(const CommandRow* row, command_row(bound.body));
  const CommandRules& rules = row->rules;
  if (session.roles.restricted())
    CO_RETURN_IF_ERROR(check_restricted(bound, rules.stays_in_session));
  CO_RETURN_IF_ERROR(check_routine_body(session, &bound, statement.parsed));
  Status outcome = check_rules(call, rules);
  std::exception_ptr ends_session;
  if (outcome.ok()) {
    Task<Status> work = row->run(call, &bound.body);
    if (rules.evaluates) work = on_fiber(std::move(work));
    try {
      outcome = co_await work;
    } catch (const Refusal& refusal) {
      // A schema change or a commit that was left halfway is cleared up by the end of the session.
      if (rules.audited || session.statement.commit_untold) ends_session = std::current_exception();
      outcome = refusal.status();
    }
  }
  if (rules.audited) session.audit("statement", statement.parsed.text(), outcome);
  if (ends_session) std::rethrow_exception(ends_session);
  co_return outcome;
}

}  // namespace

bool runs_alone(const CommandContext& call) {
  return !in_block_or_string(call) && !call.session.in_routine() &&
         call.session.transaction.txn == nullptr;
}

Task<Status> run_statement(CommandContext call) {
  SessionContext& session = call.session;
  count_work(8 * kCallWork);
  if (!session.preparer.notices.empty()) session.preparer.tell_notices(call.sink);
  if (!session.in_routine()) session.meter.measure(call.statement);
  if (session.settings.typed().log_statements > 0) session.meter.log_statement(call.statement->tag);
  if (call.statement->plan == nullptr) return run_command(std::move(call));
  if (call.statement->plan->custom != nullptr) {
    call.statement = statement_for_values(session, std::move(call.statement), call.params);
    if (!session.in_routine()) session.meter.measure(call.statement);
  }
  return session.runner.run_plan(std::move(static_cast<Invocation&>(call)));
}

Task<Status> run_command(CommandContext call) {
  // BEGIN, COMMIT and their like were analyzed once and for all, and need no catalog.
  const Statement* const control = call.statement->utility.get();
  if (control == nullptr) return analyze_and_run(std::move(call));
  const Result<const CommandRow*> row = command_row(control->body);
  CHECK(row.ok());
  return (*row)->run(std::move(call), &control->body);
}

Task<Result<Columns>> describe_command(SessionContext* session, const CachedStatement* statement) {
  if (!may_give_rows(statement->tag)) co_return Columns();
  CO_RETURN_IF_ERROR(co_await session->versions.need_catalog());
  AnalyzeContext context = session->preparer.analyze_context();
  CO_ASSIGN_OR_RETURN(const Statement bound, analyze_statement(statement->parsed, context));
  CO_ASSIGN_OR_RETURN(const CommandRow* row, command_row(bound.body));
  if (row->describe == nullptr) co_return Columns();
  co_return co_await row->describe(session, &bound.body);
}

}  // namespace quorate::sql::commands
