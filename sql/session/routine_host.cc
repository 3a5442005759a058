#include "sql/session/routine_host.h"

#include <absl/cleanup/cleanup.h>

#include <charconv>

#include "sql/analyze/routine/statement.h"
#include "sql/commands/dispatch.h"
#include "sql/commands/handlers.h"
#include "sql/context/partition_locks.h"
#include "sql/exec/look_ahead.h"
#include "sql/exec/row_group.h"
#include "sql/exec/spill/kept_rows.h"
#include "sql/services/verify_tables.h"

namespace quorate::sql {
namespace {

using commands::CommandContext;
using routine::UtilityResult;
using runtime::Fiber;

// Keeps what a statement inside a routine gives. Only notices reach the client.
class RoutineSink final : public ResultSink {
 public:
  explicit RoutineSink(ResultSink* client) : client_(client) {}

  void describe(const ResultShape& shape) override {
    result.columns.assign(shape.columns.begin(), shape.columns.end());
  }
  Status add_rows(const ResultShape& shape, const RowBatch& rows, size_t begin, size_t end,
                  const IoContext&) override {
    for (size_t i = begin; i < end; ++i) {
      std::vector<Datum>& row = result.rows.emplace_back();
      memory_.add(sizeof row);
      for (const Datum& d : rows.row(i).first(shape.columns.size()))
        memory_.add(sizeof d + row.emplace_back(d.own()).heap_bytes());
    }
    return memory_.used() < limits::kShareLeast ? Status() : memory_.check();
  }
  void complete(std::string_view tag) override {
    std::from_chars(tag.data() + (tag.rfind(' ') + 1), tag.data() + tag.size(), result.count);
  }
  void notice(std::string_view severity, const Status& notice) override {
    if (client_ != nullptr) client_->notice(severity, notice);
  }
  void suspended() override {}
  void empty_query() override {}
  void parameter_status(std::string_view, std::string_view) override {}
  bool should_flush() const override { return false; }
  runtime::Task<Status> flush() override { co_return Status(); }
  uint64_t mark() const override { return result.rows.size(); }
  bool rewind(uint64_t mark) override {
    result.rows.resize(mark);
    return true;
  }
  void copy_out_begin(bool, size_t) override {}
  void copy_out_data(BytesView) override {}
  void copy_out_end() override {}
  runtime::Task<Status> copy_in_begin(bool, size_t) override { UNREACHABLE("COPY in a routine"); }
  runtime::Task<Result<std::optional<BytesView>>> copy_in_read() override {
    UNREACHABLE("COPY in a routine");
  }
  void copy_in_end() override {}

  UtilityResult result;

 private:
  ResultSink* client_;
  StatementMemory memory_;
};

runtime::Task<Status> as_task(absl::FunctionRef<Status()> work) { co_return work(); }

// A plan that gives these rows, as VALUES would.
Result<PlanRef> plan_of_rows(UtilityResult result, const PlanContext& context) {
  Query q;
  q.command = Command::kValues;
  q.from = std::make_unique<FromNode>();
  q.from->relation = 0;
  Relation& values = q.relations.emplace_back();
  values.kind = Relation::Kind::kValues;
  for (const PlanColumn& c : result.columns) {
    q.targets.push_back({make_column(0, static_cast<uint32_t>(q.targets.size()), c.type), c.name});
    values.columns.push_back({c.name, c.type});
  }
  for (std::vector<Datum>& row : result.rows) {
    std::vector<ExprPtr>& constants = values.values.emplace_back();
    for (size_t i = 0; i < row.size(); ++i)
      constants.push_back(make_const(result.columns[i].type, std::move(row[i])));
  }
  return plan(q, context);
}

}  // namespace

Status RoutineHost::notice(std::string_view severity, const Status& notice) {
  if (runner.rehearses()) return runner.on_trial ? not_rehearsed() : Status();
  if (severity == "LOG")
    s_.node.client.env().log.info("session {}: {}", s_.state.about.pid, notice.message());
  if (severity == "LOG" || severity == "DEBUG") {
    const std::string level = setting("client_min_messages").value_or("");
    if (!level.starts_with("debug") && upper_keyword(level) != severity) return {};
  }
  if (s_.client == nullptr) return {};
  if (severity == "INFO")
    s_.client->notice(severity, notice);
  else
    s_.notice(s_.client, severity, notice);
  return s_.client->should_flush() && runner.may_wait ? Fiber::wait(s_.client->flush()) : Status();
}

Status RoutineHost::breathe() {
  Fiber::wait(runtime::yield(*s_.node.client.env().executor));
  if (s_.client != nullptr && s_.client->should_flush())
    RETURN_IF_ERROR(Fiber::wait(s_.client->flush()));
  return s_.cancel.status();
}

// --- nesting ---

Status RoutineHost::nested(absl::FunctionRef<Status()> work) {
  if (!runner.may_wait) {
    const CatalogPtr before = s_.transaction.catalog;
    if (before == nullptr) s_.transaction.catalog = s_.present();
    const Status done = work();
    s_.transaction.catalog = before;
    return done;
  }
  if (s_.transaction.catalog == nullptr) return during_schema_change(work);
  if (s_.transaction.txn == nullptr) {
    RETURN_IF_ERROR(Fiber::wait(s_.block.need_txn()));
    s_.block.begin_statement();
  }
  // The statement around counts as done, so that nothing inside starts the transaction again.
  ++s_.transaction.statements;
  ++levels_;
  const RowGroup calls(s_.runner.row_group == nullptr ? &s_.runner.row_group : nullptr,
                       RowGroup::kUnknownRows, RowGroup::Spans::kCalls);
  s_.transaction.txn->suspend_statement(false);
  Variables* const outer = std::exchange(s_.statement.variables, nullptr);
  const Status done = work();
  s_.statement.variables = outer;
  if (s_.transaction.txn != nullptr) s_.transaction.txn->resume_statement();
  follow_settings();
  --levels_;
  --s_.transaction.statements;
  return done;
}

// A schema change computes index entries, defaults and checks while the session holds no catalog,
// and outside a block in transactions of its own.
Status RoutineHost::during_schema_change(absl::FunctionRef<Status()> work) {
  const CatalogPtr of_change = s_.transaction.visible;
  const bool alone = s_.transaction.txn == nullptr;
  RETURN_IF_ERROR(Fiber::wait(s_.versions.need_catalog()));
  s_.statement.in_schema_change = true;
  Status done = nested(work);
  s_.statement.in_schema_change = false;
  if (alone && s_.transaction.txn != nullptr) {
    if (s_.transaction.txn->has_writes())
      done = unimplemented(
                 "a function that writes or reads the changed table during an online schema change")
                 .with_hint("Run the statement in a transaction block.");
    Fiber::wait(s_.transaction.txn->rollback());
    s_.transaction.txn.reset();
    s_.transaction.time_fixed = false;
    s_.transaction.locks.release_since(0);
  }
  s_.versions.drop_catalog();
  s_.transaction.visible = of_change;
  return done;
}

Status RoutineHost::as_routine(const RoutineDescriptor& r, absl::FunctionRef<Status()> work) {
  RowGroup* const group = s_.runner.row_group;
  if (r.volatility == 'v' && group != nullptr && !group->spans_calls) group->dissolve();
  const SessionRoles::Switch role(s_.roles, r.security_definer ? r.ownership.owner : 0);
  if (r.settings.empty()) return work();
  const size_t first = s_.settings.mark();
  Status done;
  for (const auto& [name, value] : r.settings) {
    // A new default is for later transactions.
    if (name.starts_with("default_transaction_")) s_.block.fix_modes();
    if (done.ok()) done = s_.settings.set(name, value, true, SettingInput::kCatalog);
  }
  const size_t last = s_.settings.mark();
  follow_settings();
  if (done.ok()) done = work();
  s_.settings.take_back(first, last);
  follow_settings();
  return done;
}

Status RoutineHost::restricted(Oid owner, absl::FunctionRef<Status()> work) {
  const SessionRoles::Restriction as_owner(s_.roles, owner);
  const size_t mark = s_.settings.mark();
  const Status done = work();
  if (s_.settings.mark() != mark) s_.undo_settings(mark);
  return done;
}

// --- transactions ---

Status RoutineHost::savepoint(TransactionStatement::Kind kind) {
  TransactionStatement t;
  t.kind = kind;
  return collect({}, [&](CommandContext call) { return commands::transaction_control(call, &t); })
      .status();
}

Status RoutineHost::subtransaction(absl::FunctionRef<Status()> work) {
  using enum TransactionStatement::Kind;
  if (!runner.may_wait) return work();
  RETURN_IF_ERROR(savepoint(kSavepoint));
  const Status done = work();
  if (!done.ok() && routine::can_be_caught(done)) {
    Status undone =
        s_.node.client.planted.has<"handler_keeps_writes">() ? Status() : savepoint(kRollbackTo);
    if (undone.ok()) undone = Fiber::wait(s_.versions.need_catalog());
    if (!undone.ok()) return aborted(undone.message(), undone.sqlstate());
  }
  if (s_.transaction.txn != nullptr) RETURN_IF_ERROR(savepoint(kRelease));
  return done;
}

Status RoutineHost::end_transaction(bool commit, bool chain) {
  RETURN_IF_ERROR(s_.require_own_session());
  const RowGroup::Apart apart(&s_.runner.row_group);
  const TransactionModes modes = s_.transaction.modes;
  const Block block = s_.transaction.block;
  for (const std::string& name : std::vector(runner.loop_cursors)) {
    const auto cursor = s_.portals.open.find(name);
    if (cursor != s_.portals.open.end())
      RETURN_IF_ERROR(Fiber::wait(s_.portals.finish_cursor(cursor->second.get())));
  }
  Portals::Map kept;
  for (const std::string& name : runner.loop_cursors) kept.insert(s_.portals.open.extract(name));
  Status done;
  if (commit)
    done = Fiber::wait(s_.block.commit_all());
  else
    Fiber::wait(s_.block.rollback_all());
  for (auto& cursor : kept) cursor.second->made_at_mark = 0;
  s_.portals.open.merge(kept);
  s_.transaction.block = block;
  s_.transaction.statements = levels_ + 1;  // the client's statement can't be run again any more
  if (chain) s_.transaction.modes = modes;
  s_.block.show_modes();
  follow_settings();
  RETURN_IF_ERROR(done);
  s_.eval.io.transaction_micros = s_.clock_micros();
  RETURN_IF_ERROR(Fiber::wait(s_.block.need_txn()));
  s_.block.begin_statement();
  for (const auto& execution : runner.executions) execution.second->txn = s_.transaction.txn.get();
  return {};
}

// --- statements ---

Result<PlanRef> RoutineHost::plan(const ParsedStatement& parsed, Variables* names,
                                  bool* cacheable) {
  if (!parsed.as_of().empty()) return unimplemented("AS OF SYSTEM TIME in a routine");
  Variables* const outer = std::exchange(s_.statement.variables, names);
  TableUses used;
  const Result<StatementRef> made = runner.may_wait
                                        ? Fiber::wait(s_.preparer.make_statement(parsed, {}, false))
                                        : s_.preparer.make_now(parsed, {}, false, &used);
  s_.statement.variables = outer;
  if (!made.ok()) return made.status();
  *cacheable &= (*made)->reusable;
  return (*made)->plan;
}

Status RoutineHost::repeat_for_partitions(absl::FunctionRef<Status()> attempt,
                                          absl::FunctionRef<Status()> plan_again) {
  const auto first = [attempt] { return as_task(attempt); };
  const auto second = [plan_again] { return as_task(plan_again); };
  RepeatedSteps steps(s_, first, second);
  StatementRun* const outer = std::exchange(partition_run_, &steps);
  const absl::Cleanup leave = [&] { partition_run_ = outer; };
  return Fiber::wait(steps.run());
}

Status RoutineHost::lock_all_partitions(const Plan& plan) {
  ASSIGN_OR_RETURN(const bool again, Fiber::wait(s_.tables.use(plan.tables)));
  return again ? s_.outdated_plan() : Status();
}

Result<PlanRef> RoutineHost::lock_partitions(const PlanRef& plan, std::span<const Datum> params) {
  PlanRef chosen = plan_for_values(s_, plan, params);
  RETURN_IF_ERROR(Fiber::wait(lock_reached_partitions(&s_, chosen, params, Restart::kPossible)));
  return chosen;
}

Status RoutineHost::begin_statement(const Plan& plan) {
  if (!runner.may_wait) return {};
  if (!plan.read_only && s_.statement.in_schema_change)
    return unimplemented("a function that writes during a schema change");
  if (!s_.versions.catalog_fits()) RETURN_IF_ERROR(Fiber::wait(s_.versions.fit_catalog()));
  s_.block.begin_statement();
  s_.transaction.txn->set_lock_timeout_ms(
      static_cast<uint64_t>(s_.settings.typed().lock_timeout_ms));
  return {};
}

Result<std::unique_ptr<Execution>> RoutineHost::start(const PlanRef& plan, ExecContext* exec,
                                                      std::span<const Datum> params) {
  PlanRef chosen = plan_for_values(s_, plan, params);
  if (exec->rehearsal_of == nullptr) return s_.runner.start(chosen, exec, params);
  exec->params = params;
  return Execution::create(std::move(chosen), *exec);
}

Result<std::unique_ptr<Execution>> RoutineHost::start_on_partitions(const PlanRef& plan,
                                                                    ExecContext* exec,
                                                                    std::span<const Datum> params) {
  lock_partitions_on_demand(&s_, plan, exec);
  if (plan->read_only || !may_reach_partitions_late(*plan))
    return s_.runner.start(plan, exec, params);
  partition_run_->mark();
  partition_run_->set_savepoint();
  s_.block.begin_statement();
  ASSIGN_OR_RETURN(std::unique_ptr<Execution> execution, s_.runner.start(plan, exec, params));
  RowBatch batch;
  RETURN_IF_ERROR(Fiber::wait(keep_rest(&execution, exec, plan->root->width, &batch, 0)));
  return execution;
}

Result<UtilityResult> RoutineHost::collect(
    const ParsedStatement& parsed,
    const std::function<runtime::Task<Status>(CommandContext)>& run) {
  RETURN_IF_ERROR(runner.check_may_wait());
  const RowGroup::Apart apart(&s_.runner.row_group);
  RoutineSink sink(s_.client);
  auto statement = std::make_shared<CachedStatement>();
  statement->parsed = parsed;
  statement->tag = parsed ? parsed.tag() : "";
  const Block block = std::exchange(s_.transaction.block, Block::kExplicit);
  RowBatch outer_rows = std::exchange(s_.runner.batch, {});
  const Status done =
      Fiber::wait(run({{.statement = statement, .sink = &sink, .describe = true}, s_, services_}));
  s_.runner.batch = std::move(outer_rows);
  s_.transaction.block = block;
  follow_settings();
  RETURN_IF_ERROR(done);
  return std::move(sink.result);
}

Result<UtilityResult> RoutineHost::run_utility(const ParsedStatement& parsed, Variables* names) {
  RETURN_IF_ERROR(s_.require_own_session());
  const std::string_view tag = s_.statement.utility_tag = parsed.tag();
  if (tag == "COPY")
    return invalid_argument("cannot COPY to/from client in an SQL function",
                            sqlstate::kFeatureNotSupported);
  if (!parsed.as_of().empty()) return unimplemented("AS OF SYSTEM TIME in a routine");
  if (tag == "EXPLAIN" || tag == "CREATE TABLE AS" || tag == "DECLARE CURSOR" ||
      tag.starts_with("SELECT"))
    s_.statement.variables = names;
  Result<UtilityResult> done = collect(parsed, commands::run_command);
  s_.statement.variables = nullptr;
  const std::string& message = done.status().message();
  if (const size_t at = message.find(" cannot run inside a transaction block");
      at != message.npos && !s_.transaction.in_block())
    return failed_precondition(message.substr(0, at) + " cannot be executed from a function",
                               sqlstate::kActiveSqlTransaction);
  return done;
}

Result<PlanRef> RoutineHost::plan_with_keys(const ParsedStatement& query, Variables* names,
                                            PlanRef plan) {
  if (plan->command != Command::kSelect) return plan;
  CachedStatement statement;
  statement.parsed = query;
  statement.plan = std::move(plan);
  Variables* const outer = std::exchange(s_.statement.variables, names);
  Result<PlanRef> keyed = s_.portals.plan_with_keys(statement);
  s_.statement.variables = outer;
  return keyed;
}

Status RoutineHost::open_cursor(std::string* name, const ParsedStatement& query, Variables* names,
                                PlanRef plan, PlanRef keyed, std::vector<Datum> params,
                                bool scroll) {
  RETURN_IF_ERROR(runner.check_may_wait());
  if (name->empty()) {
    do *name = fmt::format("<unnamed portal {}>", ++s_.state.unnamed_cursors);
    while (s_.portals.open.contains(*name));
  }
  const Status taken =
      invalid_argument("cursor \"" + *name + "\" already in use", sqlstate::kDuplicateCursor);
  if (s_.portals.open.contains(*name)) return taken;
  constexpr size_t kCursorsMax = 10'000;
  if (s_.portals.open.size() >= kCursorsMax) return resource_exhausted("too many open cursors");
  if (plan == nullptr) {
    ASSIGN_OR_RETURN(UtilityResult result, run_utility(query, names));
    if (result.columns.empty())
      return invalid_argument(fmt::format("cannot open {} query as cursor", query.tag()),
                              sqlstate::kInvalidCursorDefinition);
    ASSIGN_OR_RETURN(plan, plan_of_rows(std::move(result), s_.preparer.plan_context()));
    RETURN_IF_ERROR(begin_statement(*plan));
  }
  auto statement = std::make_shared<CachedStatement>();
  statement->plan = plan;
  auto portal = std::make_unique<Portal>();
  portal->name = *name;
  statement->parsed = query;
  portal->keyed = keyed != nullptr ? plan_for_values(s_, keyed, params) : plan;
  portal->statement = std::move(statement);
  portal->params = std::move(params);
  portal->text = query.text();
  portal->scroll = scroll && plan->read_only;
  RETURN_IF_ERROR(Fiber::wait(s_.portals.start_cursor(portal.get())));
  return s_.portals.open.try_emplace(*name, std::move(portal)).second ? Status() : taken;
}

Result<UtilityResult> RoutineHost::fetch(const FetchStatement& fetch) {
  return collect({}, [&](CommandContext call) { return commands::fetch(call, &fetch); });
}

Status RoutineHost::close_cursor(const std::string& name) {
  if (name.empty()) return not_found("cursor \"\" does not exist", sqlstate::kInvalidCursorName);
  const CloseStatement close{name};
  return collect({}, [&](CommandContext call) { return commands::close_cursor(call, &close); })
      .status();
}

Result<std::unique_ptr<RowGenerator>> RoutineHost::verify(const Datum* relation) {
  RETURN_IF_ERROR(s_.require_own_session());
  return verify_tables(s_, relation);
}

}  // namespace quorate::sql
