// Statements that are not plans.
#include "base/defect.h"
#include "base/work_meter.h"
#include "range/interleaving.h"
#include "sql/analyze/analyze.h"
#include "sql/analyze/reached_tables.h"
#include "sql/auth/restricted.h"
#include "sql/exec/explain.h"
#include "sql/session/blocked_sessions.h"
#include "sql/session/routine_host.h"
#include "sql/session/session_impl.h"

namespace quorate::sql {

using runtime::Task;

namespace {

Status no_prepared(const std::string& name) {
  return Status(StatusCode::kNotFound, sqlstate::kInvalidSqlStatementName,
                "prepared statement \"" + name + "\" does not exist");
}

PlanColumn text_column(std::string name) {
  return {.name = std::move(name), .type = Type{oid::kText, -1}};
}

PlanColumn plan_column(const ExplainStatement& s) {
  const bool json = s.format == ExplainStatement::Format::kJson;
  return {.name = "QUERY PLAN", .type = Type{json ? oid::kJson : oid::kText, -1}};
}

}  // namespace

Task<Status> SessionImpl::run_utility(Invocation r) {
  const CachedStatement& statement = *r.statement;
  if (statement.utility != nullptr) {
    co_return co_await transaction_control(&std::get<TransactionStatement>(statement.utility->body),
                                           r);
  }
  CO_RETURN_IF_ERROR(co_await need_catalog());
  // A view or a body keeps what its names mean now, also if another node has just changed that.
  if ((statement.tag == "CREATE VIEW" || statement.tag.ends_with("MATERIALIZED VIEW") ||
       statement.tag == "CREATE FUNCTION" || statement.tag == "CREATE PROCEDURE") &&
      txn_ == nullptr && !modes_.as_of) {
    Result<bool> newer = co_await catch_up();
    if (!newer.ok()) co_return newer.status();
  }
  Result<Statement> bound(Status(internal_error("not analyzed")));
  for (bool caught_up = false;;) {
    std::vector<Oid> used;
    {
      // Gone before a schema change runs: nobody may hold an older version of the catalog then.
      AnalyzeContext context = analyze_context();
      bound = interruptibly([&] { return analyze_statement(statement.parsed, context); });
      used = std::move(context.used_tables);
      if (bound.ok()) {
        for (const Status& s : context.notices) notice(r.sink, "NOTICE", s);
      }
    }
    // These plan their query themselves.
    if (bound.ok() && !modes_.as_of &&
        (std::holds_alternative<CopyStatement>(bound->body) ||
         std::holds_alternative<ExplainStatement>(bound->body))) {
      if (const auto* copy = std::get_if<CopyStatement>(&bound->body))
        CO_RETURN_IF_ERROR(add_reached_tables(*catalog_, *copy->query, &used));
      CO_ASSIGN_OR_RETURN(const bool waited, co_await wait_for_tables(std::move(used)));
      if (!waited) break;
      CO_RETURN_IF_ERROR(co_await need_catalog());
      continue;
    }
    if (bound.ok() || caught_up || !may_be_stale(bound.status())) break;
    caught_up = true;
    CO_ASSIGN_OR_RETURN(const bool newer, co_await catch_up());
    if (!newer) break;
  }
  if (!bound.ok()) co_return bound.status();
  Statement body = std::move(*bound);
  if (world_.roles.restricted()) CO_RETURN_IF_ERROR(check_restricted(body, statement.tag));
  CO_RETURN_IF_ERROR(routines_->check_body(&body, statement.parsed));
  const bool calls = routines_->may_be_called(body);
  Task<Status> work = run_body(&body, r);
  if (calls) work = on_fiber(std::move(work));
  const auto* set = std::get_if<SetStatement>(&body.body);
  const bool audited =
      std::holds_alternative<Ddl>(body.body) ||
      std::holds_alternative<SplitAtStatement>(body.body) ||
      std::holds_alternative<CreateTableAsStatement>(body.body) ||
      (set != nullptr && (set->name == "role" || set->name == "session_authorization"));
  Status outcome;
  try {
    outcome = co_await work;
  } catch (const Refusal& refusal) {
    // A schema change or a commit that was left halfway is cleared up by the end of the session.
    if (audited || commit_untold_) throw;
    outcome = refusal.status();
  }
  if (audited) audit("statement", statement.parsed.text(), outcome);
  co_return outcome;
}

Task<Status> SessionImpl::run_body(Statement* statement, Invocation r) {
  StatementBody& b = statement->body;
  if (auto* s = std::get_if<Ddl>(&b)) return ddl(s, r);
  if (auto* s = std::get_if<TransactionStatement>(&b)) return transaction_control(s, r);
  if (auto* s = std::get_if<SetStatement>(&b)) return set_variable(s, r);
  if (auto* s = std::get_if<ShowStatement>(&b)) return show_variable(s, r);
  if (auto* s = std::get_if<PrepareStatement>(&b)) return sql_prepare(s, r);
  if (auto* s = std::get_if<ExecuteStatement>(&b)) return sql_execute(s, r);
  if (auto* s = std::get_if<DeallocateStatement>(&b)) return sql_deallocate(s, r);
  if (auto* s = std::get_if<ExplainStatement>(&b))
    return s->consensus ? explain_consensus(s, r) : explain(s, r);
  if (auto* s = std::get_if<CopyStatement>(&b)) return copy(s, r);
  if (auto* s = std::get_if<CreateTableAsStatement>(&b)) return create_table_as(s, r);
  if (auto* s = std::get_if<DeclareStatement>(&b)) return declare(s, r);
  if (auto* s = std::get_if<FetchStatement>(&b)) return fetch(s, r);
  if (auto* s = std::get_if<CloseStatement>(&b)) return close_cursor(s, r);
  if (auto* s = std::get_if<ChannelStatement>(&b)) return channel_statement(s, r);
  if (auto* s = std::get_if<VacuumStatement>(&b)) return vacuum(s, r);
  if (auto* s = std::get_if<LockTableStatement>(&b)) return lock_tables(s, r);
  if (auto* s = std::get_if<SplitAtStatement>(&b)) return split_ranges(s, r);
  if (auto* s = std::get_if<DiscardStatement>(&b)) return discard(s, r);
  return finish(r, r.statement->tag);
}

// Ends the statement: an implicit transaction commits before its tag is told.
Task<Status> SessionImpl::finish(Invocation r, std::string tag) {
  if (r.commits && !in_block()) CO_RETURN_IF_ERROR(co_await commit_all());
  r.sink->complete(tag);
  co_return Status();
}
Task<Status> SessionImpl::finish(Invocation r, std::string_view tag) {
  return finish(r, std::string(tag));
}

// --- settings ---

Task<Status> SessionImpl::set_variable(const SetStatement* s, Invocation r) {
  using Kind = SetStatement::Kind;
  const bool alone = block_ == Block::kNone;
  // A new default is for later transactions.
  if (in_block() && !modes_.read_only) modes_.read_only = settings_.typed().default_read_only;
  switch (s->kind) {
    case Kind::kValue:
      if (s->is_local && alone) {
        warn(r.sink, sqlstate::kNoActiveSqlTransaction,
             "SET LOCAL can only be used in transaction blocks");
      }
      CO_RETURN_IF_ERROR(set_value(*s));
      break;
    case Kind::kDefault:
      CO_RETURN_IF_ERROR(settings_.reset(s->name, s->is_local));
      break;
    case Kind::kResetAll:
      settings_.reset_all();
      break;
    case Kind::kTransaction:
      if (alone) {
        warn(r.sink, sqlstate::kNoActiveSqlTransaction,
             "SET TRANSACTION can only be used in transaction blocks");
      } else {
        if (!s->values.empty()) CO_RETURN_IF_ERROR(import_snapshot(s->values[0]));
        CO_RETURN_IF_ERROR(set_modes(s->modes));
        CO_RETURN_IF_ERROR(set_as_of(r.statement->parsed.as_of()));
        show_modes();
      }
      break;
    case Kind::kCharacteristics:
      CO_RETURN_IF_ERROR(set_characteristics(s->modes));
      break;
    case Kind::kConstraints:
      if (alone) {
        warn(r.sink, sqlstate::kNoActiveSqlTransaction,
             "SET CONSTRAINTS can only be used in transaction blocks");
      }
      CO_RETURN_IF_ERROR(co_await set_constraints(s));
      break;
  }
  if (!in_block()) show_modes();
  co_return co_await finish(r, r.statement->tag);
}

Status SessionImpl::set_value(const SetStatement& s) {
  if (s.name == "transaction_isolation" || s.name == "transaction_read_only") {
    TransactionModes modes;
    std::string v = s.values.empty() ? "" : s.values[0];
    RETURN_IF_ERROR(settings_.set(s.name, s.values, true));
    std::string canonical = *settings_.find(s.name);
    if (s.name == "transaction_read_only")
      modes.read_only = canonical == "on";
    else
      modes.isolation = canonical == "serializable"      ? range::Isolation::kSerializable
                        : canonical == "repeatable read" ? range::Isolation::kRepeatableRead
                                                         : range::Isolation::kReadCommitted;
    modes.uncommitted = canonical == "read uncommitted";
    return set_modes(modes);
  }
  return settings_.set(s.name, s.values, s.is_local);
}

Status SessionImpl::set_characteristics(const TransactionModes& modes) {
  if (modes.isolation) {
    std::string_view level = *modes.isolation == range::Isolation::kSerializable ? "serializable"
                             : *modes.isolation == range::Isolation::kRepeatableRead
                                 ? "repeatable read"
                             : modes.uncommitted ? "read uncommitted"
                                                 : "read committed";
    RETURN_IF_ERROR(settings_.set("default_transaction_isolation", level, false));
  }
  if (modes.read_only)
    RETURN_IF_ERROR(
        settings_.set("default_transaction_read_only", *modes.read_only ? "on" : "off", false));
  if (modes.deferrable)
    RETURN_IF_ERROR(
        settings_.set("default_transaction_deferrable", *modes.deferrable ? "on" : "off", false));
  return Status();
}

std::vector<PlanColumn> SessionImpl::show_columns(const ShowStatement& s) const {
  if (s.name == "all")
    return {text_column("name"), text_column("setting"), text_column("description")};
  Result<Settings::Shown> shown = settings_.show(s.name);
  return {text_column(std::string(shown.ok() ? shown->name : s.name))};
}

Task<Status> SessionImpl::show_variable(const ShowStatement* s, Invocation r) {
  std::vector<std::vector<Datum>> rows;
  if (s->name == "all") {
    for (const SettingInfo& info : all_settings()) {
      rows.push_back({Datum::of_bytes(info.name), Datum::of_bytes(*settings_.find(info.name)),
                      Datum::of_bytes(info.description)});
    }
  } else {
    Result<Settings::Shown> shown = settings_.show(s->name);
    if (!shown.ok()) co_return shown.status();
    rows.push_back({Datum::of_bytes(shown->value)});
  }
  CO_RETURN_IF_ERROR(tell_rows(show_columns(*s), rows, r));
  co_return co_await finish(r, r.statement->tag);
}

Status SessionImpl::tell_rows(const std::vector<PlanColumn>& columns,
                              const std::vector<std::vector<Datum>>& rows, const Invocation& r) {
  ResultShape shape{.columns = columns, .formats = r.formats};
  if (r.describe) r.sink->describe(shape);
  RowBatch batch;
  batch.reset(static_cast<uint32_t>(columns.size()));
  for (const std::vector<Datum>& row : rows) std::copy(row.begin(), row.end(), batch.add().begin());
  return r.sink->add_rows(shape, batch, 0, batch.rows(), eval_.io);
}

Task<Status> SessionImpl::discard(const DiscardStatement* s, Invocation r) {
  using What = DiscardStatement::What;
  if (s->what == What::kAll) {
    if (in_block()) {
      co_return failed_precondition("DISCARD ALL cannot run inside a transaction block",
                                    sqlstate::kActiveSqlTransaction);
    }
    portals_.clear();
    CO_RETURN_IF_ERROR(world_.channels.unlisten(""));
    if (world_.channels.pending()) block_ = Block::kImplicit;
    world_.locks.unlock_all();
    co_await world_.locks.await_releases(world_.cancel);
    prepared_.clear();
    settings_.reset_all();
    CO_RETURN_IF_ERROR(settings_.reset("session_authorization", false));
    CO_RETURN_IF_ERROR(settings_.reset("role", false));
  }
  if (s->what == What::kAll || s->what == What::kSequences) world_.discard_sequences();
  if (s->what == What::kAll || s->what == What::kTemp)
    CO_RETURN_IF_ERROR(co_await discard_temporary());
  co_return co_await finish(r, r.statement->tag);
}

// --- PREPARE ---

Task<Status> SessionImpl::sql_prepare(PrepareStatement* s, Invocation r) {
  if (prepared_.contains(s->name)) {
    co_return Status(StatusCode::kAlreadyExists, sqlstate::kDuplicatePreparedStatement,
                     "prepared statement \"" + s->name + "\" already exists");
  }
  CO_RETURN_IF_ERROR(check_room_for_statement(r.statement->parsed.source().size()));
  auto prepared = std::make_shared<PreparedStatement>();
  prepared->parsed = s->body;
  prepared->declared = s->params;
  prepared->statement = r.statement->parsed.source();
  prepared->made = eval_.statement_micros;
  Result<StatementRef> made = co_await current(prepared.get());
  if (!made.ok()) co_return made.status();
  prepared_[s->name] = std::move(prepared);
  co_return co_await finish(r, r.statement->tag);
}

// The statement that EXECUTE names, and its arguments' values.
Task<Result<StatementRef>> SessionImpl::execute_target(const ExecuteStatement* s,
                                                       std::vector<Datum>* params) {
  auto found = prepared_.find(s->name);
  if (found == prepared_.end()) co_return no_prepared(s->name);
  std::shared_ptr<PreparedStatement> prepared = found->second;
  Result<StatementRef> target = co_await current(prepared.get());
  if (!target.ok()) co_return target;
  AnalyzeContext context = analyze_context();
  auto args = analyze_execute_args(*s, (*target)->params, context);
  if (!args.ok()) co_return args.status();
  for (const ExprPtr& e : *args) {
    Result<CompiledExpr> compiled =
        CompiledExpr::compile(*e, [](const Expr&) -> std::optional<Slot> { return std::nullopt; });
    if (!compiled.ok()) co_return compiled.status();
    Datum v;
    for (;;) {
      Frame frame;
      frame.context = &eval_;
      if (compiled->eval(frame, &v)) break;
      if (frame.error.code() != StatusCode::kUnavailable) co_return frame.error;
      CO_RETURN_IF_ERROR(co_await world_.await_missing());
    }
    world_.settled();
    params->push_back(v.own());
  }
  co_return target;
}

Task<Status> SessionImpl::sql_execute(const ExecuteStatement* s, Invocation r) {
  std::vector<Datum> params;
  Result<StatementRef> target = co_await execute_target(s, &params);
  if (!target.ok()) co_return target.status();
  Invocation inner = r;
  inner.statement = *target;
  inner.params = params;
  co_return co_await run(inner);
}

Task<Status> SessionImpl::sql_deallocate(const DeallocateStatement* s, Invocation r) {
  if (s->name.empty()) {
    prepared_.clear();
    co_return co_await finish(r, "DEALLOCATE ALL");
  }
  auto found = prepared_.find(s->name);
  if (found == prepared_.end()) co_return no_prepared(s->name);
  prepared_.erase(found);
  co_return co_await finish(r, r.statement->tag);
}

// --- EXPLAIN ---

Task<Status> SessionImpl::explain(const ExplainStatement* s, Invocation r) {
  const bool json = s->format == ExplainStatement::Format::kJson;
  if (!json && s->format != ExplainStatement::Format::kText)
    co_return unimplemented("EXPLAIN in XML or YAML");
  const runtime::Instant asked = node_.client.env().executor->now();
  std::vector<Datum> params;
  StatementRef target;
  if (s->body.is_query()) {
    Result<StatementRef> made =
        co_await make_statement(s->body, std::vector<Type>(r.statement->params), false);
    if (!made.ok()) co_return made.status();
    target = *made;
    params.assign(r.params.begin(), r.params.end());
  } else {
    AnalyzeContext context = analyze_context();
    Result<Statement> body = analyze_statement(s->body, context);
    if (!body.ok()) co_return body.status();
    auto* execute = std::get_if<ExecuteStatement>(&body->body);
    if (execute == nullptr) co_return unimplemented("EXPLAIN of this statement");
    ExecuteStatement named = *execute;
    Result<StatementRef> made = co_await execute_target(&named, &params);
    if (!made.ok()) co_return made.status();
    target = *made;
  }
  ExplainOptions options{.analyze = s->analyze,
                         .costs = s->costs,
                         .timing = s->timing,
                         .summary = s->summary,
                         .json = json};
  runtime::Executor& executor = *node_.client.env().executor;
  const std::map<const PlanNode*, NodeCounters>* counters = nullptr;
  std::unique_ptr<Execution> execution;
  ExecContext exec;
  runtime::Instant begun = executor.now();
  options.planning_time = begun - asked;
  if (s->analyze) {
    CO_RETURN_IF_ERROR(co_await need_txn());
    if (!portals_.empty()) CO_RETURN_IF_ERROR(co_await settle_portals(*target));
    begin_statement();
    fill_exec(&exec, params);
    exec.instrument = true;
    execution = Execution::create(target->plan, exec);
    for (RowBatch batch;;) {
      CO_RETURN_IF_ERROR(co_await execution->next(&batch));
      if (batch.rows() == 0) break;
    }
    ++statements_in_txn_;
    counters = &execution->counters();
    options.execution_time = executor.now() - begun;
    // What it costs to commit belongs to a statement that is a transaction by itself.
    if (r.commits && !in_block()) {
      const runtime::Instant ended = executor.now();
      CO_RETURN_IF_ERROR(co_await commit_txn());
      options.commit_time = executor.now() - ended;
    }
    options.stats = txn_->stats();
  }
  std::vector<std::vector<Datum>> rows;
  std::vector<std::string> lines = explain_plan(*target->plan, options, counters);
  if (s->consensus) co_await add_consensus(s, options.commit_time.has_value(), &lines);
  for (const std::string& line : lines) rows.push_back({Datum::of_bytes(line)});
  std::vector<PlanColumn> columns{plan_column(*s)};
  CO_RETURN_IF_ERROR(tell_rows(columns, rows, r));
  execution.reset();
  if (options.commit_time) {
    co_await end_transaction(true);
    r.sink->complete(r.statement->tag);
    co_return Status();
  }
  co_return co_await finish(r, r.statement->tag);
}

// --- maintenance ---

// Garbage is collected by the ranges themselves.
Task<Status> SessionImpl::vacuum(const VacuumStatement* s, Invocation r) {
  if (s->vacuum && in_block()) {
    co_return failed_precondition("VACUUM cannot run inside a transaction block",
                                  sqlstate::kActiveSqlTransaction);
  }
  if (s->analyze) CO_RETURN_IF_ERROR(co_await analyze_tables(s, r));
  co_return co_await finish(r, r.statement->tag);
}

// --- DDL ---

DdlContext SessionImpl::ddl_context() {
  DdlContext c;
  c.manager = &node_.catalog;
  c.database = world_.database;
  c.database_name = world_.database_name;
  c.search_path = world_.search_path();
  c.user = world_.user;
  c.pid = world_.pid;
  c.role = world_.roles.current();
  c.session_role = world_.roles.session();
  c.check_setting = [this](const auto& name, const auto& values) {
    return check_stored_setting(name, values);
  };
  c.io = &eval_.io;
  c.eval = &eval_;
  c.await_missing = [this] { return world_.await_missing(); };
  c.use_catalog = [this](CatalogPtr used) { world_.catalog = std::move(used); };
  c.cancel = cancel_.token();
  return c;
}

void SessionImpl::join_block(DdlContext* c) {
  c->taken = &taken();
  c->blocks_older_transaction = [this](Timestamp t) {
    return blocks_older_transaction(&world_, t);
  };
}

void SessionImpl::tell_notices(DdlContext* c, ResultSink* sink) {
  for (const Status& n : std::exchange(c->notices, {}))
    notice(sink, n.sqlstate().view().starts_with("01") ? "WARNING" : "NOTICE", n);
}

Task<Status> SessionImpl::ddl(const Ddl* d, Invocation r) {
  claim_temporary_schema(*d);
  DdlContext c = ddl_context();
  const auto* table = std::get_if<CreateTable>(d);
  const bool dropped_at_commit = table != nullptr && table->on_commit == OnCommit::kDrop;
  const std::vector<TablePtr> triggered = routines_->truncated_with_triggers(*d, c);
  const auto* schema = std::get_if<CreateSchema>(d);
  const bool has_elements = schema != nullptr && !schema->elements.empty();
  const bool alone = r.commits && !has_elements && triggered.empty() && !dropped_at_commit &&
                     !in_block() && txn_ == nullptr && writer_ == nullptr;
  Status s;
  if (modes_.read_only.value_or(settings_.typed().default_read_only)) {
    co_return Status(
        StatusCode::kFailedPrecondition, sqlstate::kReadOnlySqlTransaction,
        "cannot execute " + std::string(r.statement->tag) + " in a read-only transaction");
  }
  const auto* view = std::get_if<CreateView>(d);
  if ((view != nullptr && view->materialized) || std::holds_alternative<RefreshView>(*d))
    co_return co_await materialize(d, r);
  if (const auto* alter = std::get_if<AlterSequence>(d)) {
    if (const SequencePtr q =
            find_sequence(analyze_context(), alter->name.schema, alter->name.name)) {
      CO_ASSIGN_OR_RETURN(c.sequence_value, co_await world_.settle_sequence(q));
    }
  }
  if (alone) {
    drop_catalog();
    CO_RETURN_IF_ERROR(world_.locks.begin_commit());
    c.fence = world_.locks.fence();
    s = co_await execute_ddl(d, &c);
    note_temporary_schema();
    world_.locks.end_commit(s);
  } else {
    CO_RETURN_IF_ERROR(check_none_deferred(*d, r.statement->tag));
    if (triggered.empty())
      s = co_await ddl_in_block(d, &c);
    else
      s = routines_->truncate(*d, triggered, &c);
    tell_notices(&c, r.sink);
    if (s.ok() && has_elements) s = co_await create_schema_elements(schema, r.sink);
  }
  tell_notices(&c, r.sink);
  CO_RETURN_IF_ERROR(s);
  if (alone) {
    r.sink->complete(r.statement->tag);
    co_return Status();
  }
  co_return co_await finish(r, r.statement->tag);
}

Task<Status> SessionImpl::ddl_in_block(const Ddl* d, DdlContext* c) {
  CO_RETURN_IF_ERROR(co_await need_txn());
  if (!portals_.empty()) {
    CachedStatement writes;
    CO_RETURN_IF_ERROR(co_await settle_portals(writes));
  }
  CO_RETURN_IF_ERROR(routines_->before_ddl(*d, *c));
  join_block(c);
  for (int attempt = 0;; ++attempt) {
    begin_statement();
    give_back_catalog();
    if (writer_ == nullptr) {
      writer_ = std::make_unique<CatalogWriter>(txn_.get(), node_.catalog.client());
      // What earlier statements used must still be so when others are kept from changing it.
      if (statements_in_txn_ > 0) writer_->expect(&used_);
      world_.writer = writer_.get();
    }
    Status s = co_await execute_ddl_in(d, writer_.get(), c);
    if (s.ok()) break;
    // Taking a table offline changes the catalog under the transaction's snapshot, or must wait for
    // another change: where the transaction has done nothing yet, it begins again.
    std::vector<Oid> held = std::exchange(c->held_by_others, {});
    bool again = s.code() == StatusCode::kAborted && statements_in_txn_ == 0 &&
                 savepoints_.empty() && (!held.empty() || (attempt < 10 && txn_->can_restart(s)));
    // A transaction that has not begun to change the catalog may go on as an ordinary one.
    if (again || !writer_->begun()) {
      writer_.reset();
      world_.writer = nullptr;
    }
    if (!again) co_return s;
    c->notices.clear();
    if (held.empty()) {
      CO_RETURN_IF_ERROR(co_await txn_->restart());
      continue;
    }
    MARK("sql: a block gives way to another schema change");
    co_await txn_->rollback();
    txn_.reset();
    CO_RETURN_IF_ERROR(co_await taken_->give_back());
    {
      const WaitScope wait(world_.waiting, wait_event::kSchemaChange);
      CO_RETURN_IF_ERROR(co_await node_.catalog.wait_online(std::move(held), cancel_.token()));
    }
    CO_RETURN_IF_ERROR(co_await need_txn());
    attempt = 0;
  }
  ++statements_in_txn_;
  txn_->note_results_seen();
  co_return co_await need_catalog();
}

Task<Status> SessionImpl::split_ranges(const SplitAtStatement* s, Invocation r) {
  if (modes_.read_only.value_or(settings_.typed().default_read_only)) {
    co_return failed_precondition(
        "cannot execute " + std::string(r.statement->tag) + " in a read-only transaction",
        sqlstate::kReadOnlySqlTransaction);
  }
  if (!node_.split_at) co_return unimplemented("SPLIT AT on this server");
  CO_RETURN_IF_ERROR(world_.rights().require_owner(*world_.present(), s->table->oid));
  const auto codec = RowCodec::create(s->table);
  std::vector<Bytes> keys;
  for (const std::vector<Datum>& row : s->rows) {
    Bytes key;
    CO_RETURN_IF_ERROR(codec->encode_prefix(s->index, row, &key));
    keys.push_back(range::keys::stored_bound(key));
  }
  CO_RETURN_IF_ERROR(co_await node_.split_at(std::move(keys)));
  co_return co_await finish(r, r.statement->tag);
}

// --- what Describe tells of them ---

Task<Result<Session::Description>> SessionImpl::describe_utility(const CachedStatement* s) {
  Description d;
  if (s->plan != nullptr) {
    d.has_rows = s->gives_rows();
    d.shape = shape_of(*s, {});
    co_return d;
  }
  if (s->utility != nullptr) co_return d;
  if (s->tag != "SHOW" && s->tag != "EXPLAIN" && s->tag != "EXECUTE" && s->tag != "FETCH")
    co_return d;
  CO_RETURN_IF_ERROR(co_await need_catalog());
  AnalyzeContext context = analyze_context();
  Result<Statement> bound = analyze_statement(s->parsed, context);
  if (!bound.ok()) co_return bound.status();
  if (auto* show = std::get_if<ShowStatement>(&bound->body)) {
    utility_columns_ = show_columns(*show);
  } else if (auto* explained = std::get_if<ExplainStatement>(&bound->body)) {
    utility_columns_ = {plan_column(*explained)};
  } else if (auto* execute = std::get_if<ExecuteStatement>(&bound->body)) {
    auto found = prepared_.find(execute->name);
    if (found == prepared_.end()) co_return no_prepared(execute->name);
    std::shared_ptr<PreparedStatement> prepared = found->second;
    Result<StatementRef> target = co_await current(prepared.get());
    if (!target.ok()) co_return target.status();
    if ((*target)->plan == nullptr) co_return d;
    utility_columns_ = (*target)->plan->columns;
  } else if (auto* fetch = std::get_if<FetchStatement>(&bound->body)) {
    auto found = portals_.find(fetch->name);
    if (fetch->move || found == portals_.end() || found->second->statement == nullptr ||
        found->second->statement->plan == nullptr)
      co_return d;
    utility_columns_ = found->second->statement->plan->columns;
  }
  d.has_rows = !utility_columns_.empty();
  d.shape = {.columns = utility_columns_};
  co_return d;
}

}  // namespace quorate::sql
