// EXPLAIN, also with CONSENSUS (docs/explain.md).
#include "sql/exec/explain.h"

#include <strings.h>

#include "sql/commands/explain_formats.h"
#include "sql/commands/handlers.h"
#include "sql/context/plan_choice.h"
#include "sql/context/staleness.h"
#include "sql/parse/shape_scanner.h"

namespace quorate::sql::commands {

using runtime::Task;

namespace {

PlanColumn plan_column(const ExplainStatement& s) {
  const Oid type = s.format == ExplainStatement::Format::kJson  ? oid::kJson
                   : s.format == ExplainStatement::Format::kXml ? oid::kXml
                                                                : oid::kText;
  return {.name = "QUERY PLAN", .type = Type{type, -1}};
}

Task<void> add_consensus(SessionContext* session, const ExplainStatement* s, bool committed,
                         std::vector<std::string>* lines) {
  const bool json = s->format == ExplainStatement::Format::kJson;
  auto telling = session->tracer.tell_trace(committed ? std::optional<bool>(true) : std::nullopt,
                                            json, s->timing);
  const std::string story = co_await telling;
  if (json) {
    std::string& plan = lines->back();
    plan.insert(plan.find_last_not_of(" \n", plan.rfind('}') - 1) + 1,
                ",\n    \"Consensus\": " + story);
    co_return;
  }
  for (size_t at = 0; at < story.size(); at += lines->back().size() + 1)
    lines->push_back(story.substr(at, story.find('\n', at) - at));
}

// The statement inside the text of an EXPLAIN. Empty if it begins with a parenthesis.
std::string_view explained_text(std::string_view explain) {
  const auto is_option = [](std::string_view word) {
    return std::ranges::any_of(std::array{"explain", "analyze", "analyse", "verbose"},
                               [word](std::string_view option) {
                                 return word.size() == option.size() &&
                                        strncasecmp(word.data(), option.data(), word.size()) == 0;
                               });
  };
  bool in_options = false, had_options = false;
  for (ShapeScanner token(explain); token.next();) {
    if (in_options) {
      in_options = token.text != ")";
    } else if (token.text == "(") {
      if (std::exchange(had_options, true)) break;
      in_options = true;
    } else if (token.kind != ShapeScanner::kSpace && !is_option(token.text)) {
      return explain.substr(static_cast<size_t>(token.text.data() - explain.data()));
    }
  }
  return {};
}

// A query that a client sends by itself shares a generic plan with those that differ only in their
// literals. If that is what would run, and its steps differ from those of `*target`, it replaces
// `*target`. Otherwise `*target` is the same plan, and shows the literals.
Task<void> use_shared_plan(CommandContext call, StatementRef* target, std::vector<Datum>* params) {
  SessionContext& session = call.session;
  const ParsedStatement& explain = call.statement->parsed;
  if (call.extended || session.in_routine() || session.transaction.block == Block::kImplicit ||
      !explain.as_of().empty() || !params->empty())
    co_return;
  const std::string_view text = explained_text(explain.source());
  Result<std::vector<ParsedStatement>> parsed = parse(text);
  if (!parsed.ok() || parsed->size() != 1 || !parsed->front().is_query()) co_return;
  Result<StatementRef> shared = session.preparer.find_simple(text);
  if (*shared == nullptr)
    shared = co_await session.preparer.simple_statement(text, parsed->front());
  if (!shared.ok() || !session.preparer.literal_params(text, **shared).ok()) co_return;
  std::vector<Datum> literals;
  for (const Datum& value : session.preparer.literals()) literals.push_back(value.own());
  StatementRef runs = statement_for_values(session, *shared, literals);
  if (have_same_steps(*runs->plan, *(*target)->plan)) co_return;
  *target = std::move(runs);
  *params = std::move(literals);
}

// Runs a plan for its counters.
class Measurement final : public PlanReader {
 public:
  explicit Measurement(runtime::Executor& executor) : executor_(executor) {}
  bool counts_nodes() const override { return true; }
  Task<Status> read(const PlanRef* run, Execution* execution) override {
    for (RowBatch batch;;) {
      CO_RETURN_IF_ERROR(co_await execution->next(&batch));
      if (batch.rows() == 0) break;
    }
    plan = *run;
    counters = execution->counters();
    ended = executor_.now();
    co_return Status();
  }

  // Of the last attempt.
  PlanRef plan;
  std::map<const PlanNode*, NodeCounters> counters;
  runtime::Instant ended;

 private:
  runtime::Executor& executor_;
};

}  // namespace

Task<Status> explain(CommandContext call, const ExplainStatement* s) {
  SessionContext& session = call.session;
  const bool json = s->format != ExplainStatement::Format::kText;  // or made from JSON
  const runtime::Instant asked = session.node.client.env().executor->now();
  std::vector<Datum> params;
  StatementRef target;
  if (s->body.is_query()) {
    Result<StatementRef> made = co_await make_confirmed(&session, s->body, call.statement->params);
    if (!made.ok()) co_return made.status();
    target = *made;
    params.assign(call.params.begin(), call.params.end());
    target = statement_for_values(session, std::move(target), params);
    co_await use_shared_plan(call, &target, &params);
  } else {
    AnalyzeContext context = session.preparer.analyze_context();
    Result<Statement> body = analyze_statement(s->body, context);
    if (!body.ok()) co_return body.status();
    auto* execute = std::get_if<ExecuteStatement>(&body->body);
    if (execute == nullptr) co_return unimplemented("EXPLAIN of this statement");
    ExecuteStatement named = *execute;
    Result<StatementRef> made =
        co_await execute_target(&session, &named, &params, call.ends_transaction());
    if (!made.ok()) co_return made.status();
    target = statement_for_values(session, *made, params);
  }
  ExplainOptions options{.analyze = s->analyze,
                         .costs = s->costs,
                         .timing = s->timing,
                         .summary = s->summary,
                         .json = json,
                         .traffic = s->consensus};
  runtime::Executor& executor = *session.node.client.env().executor;
  Measurement measured(executor);
  const runtime::Instant begun = executor.now();
  options.planning_time = begun - asked;
  if (s->analyze) {
    // What it costs to commit belongs to a statement that is a transaction by itself.
    const bool commits = call.ends_transaction();
    Invocation run{.statement = target, .params = params, .sink = call.sink, .commits = commits};
    CO_RETURN_IF_ERROR(co_await session.runner.run_plan(std::move(run), &measured));
    options.execution_time = measured.ended - begun;
    if (commits) options.commit_time = executor.now() - measured.ended;
    options.stats = session.transaction.txn->stats();
  }
  std::vector<std::vector<Datum>> rows;
  std::vector<std::string> lines = explain_plan(s->analyze ? *measured.plan : *target->plan,
                                                options, s->analyze ? &measured.counters : nullptr);
  if (s->consensus) co_await add_consensus(&session, s, options.commit_time.has_value(), &lines);
  if (s->format == ExplainStatement::Format::kYaml) lines[0] = plan_as_yaml(lines[0]);
  if (s->format == ExplainStatement::Format::kXml) lines[0] = plan_as_xml(lines[0]);
  for (const std::string& line : lines) rows.push_back({Datum::of_bytes(line)});
  std::vector<PlanColumn> columns{plan_column(*s)};
  CO_RETURN_IF_ERROR(call.tell_rows(columns, rows));
  if (options.commit_time) {
    co_await session.block.end_transaction(true);
    call.sink->complete(call.statement->tag);
    co_return Status();
  }
  co_return co_await call.finish();
}

// A statement that fails tells its story in a notice.
Task<Status> explain_consensus(CommandContext call, const ExplainStatement* s) {
  SessionContext& session = call.session;
  CO_RETURN_IF_ERROR(check_traceable(session.node));
  if (session.transaction.tracing == nullptr && session.settings.typed().trace_consensus)
    session.transaction.tracing = std::make_shared<Tracing>(session.node, false);
  const auto own = std::make_shared<Tracing>(session.node, true);
  const auto outer = std::exchange(session.transaction.tracing, own);
  const Status outcome = co_await explain(call, s);
  if (session.transaction.tracing == nullptr) co_return outcome;  // the transaction has ended
  if (!outcome.ok()) co_await session.tracer.notify_trace(false);
  session.transaction.tracing =
      session.transaction.txn != nullptr && (outcome.ok() || session.transaction.in_block())
          ? outer
          : nullptr;
  if (session.transaction.txn != nullptr) session.transaction.txn->set_trace(nullptr);
  if (session.transaction.tracing != nullptr) {
    session.transaction.tracing->statement =
        std::make_pair(session.state.query_start, session.state.query);
    session.transaction.tracing->trace.append(own->trace);
    session.tracer.attach_trace();
  }
  co_return outcome;
}

Task<Result<Columns>> describe_explain(SessionContext*, const ExplainStatement* s) {
  co_return Columns(1, plan_column(*s));
}

}  // namespace quorate::sql::commands
