#include "sql/session/routine_host.h"

#include <charconv>

#include "base/shared.h"
#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/routine/statement.h"
#include "sql/exec/triggers.h"
#include "sql/schema/access/access.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"

namespace quorate::sql {
namespace {

using routine::UtilityResult;
using runtime::Fiber;

// Keeps what a statement inside a routine gives. Only notices reach the client.
class RoutineSink final : public ResultSink {
 public:
  RoutineSink(ResultSink* client, MemoryBudget* budget) : client_(client) { memory_.use(budget); }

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
  uint64_t mark() const override { return 0; }
  bool rewind(uint64_t) override { return false; }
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

}  // namespace

Status SessionImpl::RoutineHost::notice(std::string_view severity, const Status& notice) {
  if (severity == "LOG")
    s_.node_.client.env().log.info("session {}: {}", s_.world_.pid, notice.message());
  if (severity == "LOG" || severity == "DEBUG") {
    const std::string level = setting("client_min_messages").value_or("");
    if (!level.starts_with("debug") && upper_keyword(level) != severity) return {};
  }
  if (client == nullptr) return {};
  if (severity == "INFO")
    client->notice(severity, notice);
  else
    s_.notice(client, severity, notice);
  // Notices wait in the buffer, so that a statement can be run again, but not for long.
  constexpr int64_t kUntoldMicros = 200'000;
  const bool due = client->should_flush() ||
                   s_.world_.clock_micros() - s_.eval_.statement_micros > kUntoldMicros;
  return due && runner.may_wait ? Fiber::wait(client->flush()) : Status();
}

Status SessionImpl::RoutineHost::breathe() {
  Fiber::wait(runtime::yield(*s_.node_.client.env().executor));
  if (client != nullptr && client->should_flush()) RETURN_IF_ERROR(Fiber::wait(client->flush()));
  return s_.cancel_.token().status();
}

Status SessionImpl::RoutineHost::await_missing() {
  ExecContext none;
  return Fiber::wait(s_.await_missing(&none));
}

// --- nesting ---

Status SessionImpl::RoutineHost::nested(const std::function<Status()>& work) {
  if (!runner.may_wait) {
    const CatalogPtr before = s_.catalog_;
    if (before == nullptr) s_.catalog_ = s_.world_.present();
    const Status done = work();
    s_.catalog_ = before;
    return done;
  }
  if (s_.catalog_ == nullptr) return during_schema_change(work);
  if (s_.txn_ == nullptr) {
    RETURN_IF_ERROR(Fiber::wait(s_.need_txn()));
    s_.begin_statement();
  }
  // The statement around counts as done, so that nothing inside starts the transaction again.
  ++s_.statements_in_txn_;
  ++levels_;
  s_.txn_->suspend_statement(false);
  Variables* const outer = std::exchange(variables, nullptr);
  const Status done = work();
  variables = outer;
  if (s_.txn_ != nullptr) s_.txn_->resume_statement();
  follow_settings();
  --levels_;
  --s_.statements_in_txn_;
  return done;
}

// A schema change computes index entries, defaults and checks while the session holds no catalog,
// and outside a block in transactions of its own.
Status SessionImpl::RoutineHost::during_schema_change(const std::function<Status()>& work) {
  const CatalogPtr of_change = s_.world_.catalog;
  const bool alone = s_.txn_ == nullptr;
  RETURN_IF_ERROR(Fiber::wait(s_.need_catalog()));
  in_schema_change_ = true;
  Status done = nested(work);
  in_schema_change_ = false;
  if (alone && s_.txn_ != nullptr) {
    if (s_.txn_->has_writes() || !std::exchange(offline_tables, {}).empty())
      done = unimplemented(
                 "a function that writes or reads the changed table during an online schema change")
                 .with_hint("Run the statement in a transaction block.");
    Fiber::wait(s_.txn_->rollback());
    s_.txn_.reset();
    s_.transaction_time_fixed_ = false;
  }
  s_.drop_catalog();
  s_.world_.catalog = of_change;
  return done;
}

void SessionImpl::RoutineHost::follow_settings() {
  IoContext io = s_.settings_.typed().io;
  io.memory_limit = s_.node_.memory.value_limit(s_.settings_.typed().statement_memory);
  io.catalog = s_.eval_.io.catalog;
  io.types = s_.eval_.io.types;
  io.transaction_micros = s_.eval_.io.transaction_micros;
  s_.eval_.io = io;
}

Status SessionImpl::RoutineHost::as_routine(const RoutineDescriptor& r,
                                            const std::function<Status()>& work) {
  const SessionRoles::Switch role(s_.world_.roles, r.security_definer ? r.ownership.owner : 0);
  if (r.settings.empty()) return work();
  const size_t first = s_.settings_.mark();
  Status done;
  for (const auto& [name, value] : r.settings)
    if (done.ok()) done = s_.settings_.set(name, value, true);
  const size_t last = s_.settings_.mark();
  follow_settings();
  if (done.ok()) done = work();
  s_.settings_.take_back(first, last);
  follow_settings();
  return done;
}

Status SessionImpl::RoutineHost::restricted(Oid owner, const std::function<Status()>& work) {
  const SessionRoles::Restriction as_owner(s_.world_.roles, owner);
  const size_t mark = s_.settings_.mark();
  const Status done = work();
  if (s_.settings_.mark() != mark) undo_settings(mark);
  return done;
}

Result<std::pair<std::string, std::string>> SessionImpl::RoutineHost::setting_value(
    const std::string& name, const std::vector<std::string>& values) {
  const size_t mark = s_.settings_.mark();
  if (!values.empty()) RETURN_IF_ERROR(s_.settings_.set(name, values, true));
  const Result<Settings::Shown> shown = s_.settings_.show(name);
  undo_settings(mark);
  if (!shown.ok()) return shown.status();
  return std::pair(std::string(shown->name), shown->value);
}

// --- transactions ---

Status SessionImpl::RoutineHost::savepoint(TransactionStatement::Kind kind) {
  TransactionStatement t;
  t.kind = kind;
  return collect({}, [&](Invocation r) { return s_.savepoint_statement(&t, r); }).status();
}

Status SessionImpl::RoutineHost::subtransaction(const std::function<Status()>& work) {
  using enum TransactionStatement::Kind;
  if (!runner.may_wait) return work();
  RETURN_IF_ERROR(savepoint(kSavepoint));
  const Status done = work();
  if (!done.ok() && routine::can_be_caught(done)) {
    s_.eval_.journal.suspended = nullptr;
    s_.world_.settled();
    Status undone =
        s_.node_.client.planted.handler_keeps_writes ? Status() : savepoint(kRollbackTo);
    if (undone.ok()) undone = Fiber::wait(s_.need_catalog());
    if (!undone.ok()) return aborted(undone.message(), undone.sqlstate());
  }
  if (s_.txn_ != nullptr) RETURN_IF_ERROR(savepoint(kRelease));
  return done;
}

// A schema change waits until nobody holds an older version of the catalog: statements in progress
// go on with a copy that has no lease.
void SessionImpl::RoutineHost::release_catalog() {
  std::shared_ptr<CatalogData> copy;
  const auto release = [&](ExecContext* exec) {
    const auto* data = dynamic_cast<const CatalogData*>(exec->system.catalog.get());
    if (data == nullptr || load_shared(data->lease_expiry()) == Timestamp::max()) return;
    if (copy == nullptr) copy = std::make_shared<CatalogData>(*data);
    copy->set_lease(nullptr);
    exec->system.catalog = copy;
  };
  for (const auto& execution : runner.executions) release(execution.second);
  for (const auto& portal : s_.portals_) release(&portal.second->exec);
}

Status SessionImpl::RoutineHost::end_transaction(bool commit, bool chain) {
  const TransactionModes modes = s_.modes_;
  const Block block = s_.block_;
  release_catalog();
  Portals kept;
  for (const std::string& name : runner.loop_cursors) kept.insert(s_.portals_.extract(name));
  Status done;
  if (commit)
    done = Fiber::wait(s_.commit_all());
  else
    Fiber::wait(s_.rollback_all());
  for (auto& cursor : kept) cursor.second->made_at_mark = 0;
  s_.portals_.merge(kept);
  s_.block_ = block;
  s_.statements_in_txn_ = levels_ + 1;  // the client's statement can't be run again any more
  if (chain) s_.modes_ = modes;
  s_.show_modes();
  follow_settings();
  RETURN_IF_ERROR(done);
  s_.eval_.io.transaction_micros = s_.world_.clock_micros();
  RETURN_IF_ERROR(Fiber::wait(s_.need_txn()));
  s_.begin_statement();
  for (const auto& execution : runner.executions) execution.second->txn = s_.txn_.get();
  return {};
}

// --- statements ---

Result<PlanRef> SessionImpl::RoutineHost::plan(const ParsedStatement& parsed, Variables* names,
                                               bool* cacheable) {
  if (!parsed.as_of().empty()) return unimplemented("AS OF SYSTEM TIME in a routine");
  Variables* const outer = std::exchange(variables, names);
  std::vector<Oid> used;
  const Result<StatementRef> made = runner.may_wait
                                        ? Fiber::wait(s_.make_statement(parsed, {}, false))
                                        : s_.make_now(parsed, {}, false, &used);
  variables = outer;
  if (!made.ok()) return made.status();
  *cacheable &= (*made)->reusable;
  return (*made)->plan;
}

Status SessionImpl::RoutineHost::begin_statement(const Plan& plan) {
  if (!runner.may_wait) return {};
  if (!plan.read_only && in_schema_change_)
    return unimplemented("a function that writes during a schema change");
  s_.begin_statement();
  s_.txn_->set_lock_timeout_ms(static_cast<uint64_t>(s_.settings_.typed().lock_timeout_ms));
  return {};
}

Result<UtilityResult> SessionImpl::RoutineHost::collect(
    const ParsedStatement& parsed, const std::function<runtime::Task<Status>(Invocation)>& run) {
  RETURN_IF_ERROR(runner.check_may_wait());
  RoutineSink sink(client, &s_.node_.memory);
  auto statement = std::make_shared<CachedStatement>();
  statement->parsed = parsed;
  statement->tag = parsed ? parsed.tag() : "";
  const Block block = std::exchange(s_.block_, Block::kExplicit);
  RowBatch outer_rows = std::exchange(s_.batch_, {});
  const Status done = Fiber::wait(run({.statement = statement, .sink = &sink, .describe = true}));
  s_.batch_ = std::move(outer_rows);
  s_.block_ = block;
  follow_settings();
  RETURN_IF_ERROR(done);
  return std::move(sink.result);
}

Result<UtilityResult> SessionImpl::RoutineHost::run_utility(const ParsedStatement& parsed,
                                                            Variables* names) {
  const std::string_view tag = utility_tag_ = parsed.tag();
  if (tag == "COPY")
    return invalid_argument("cannot COPY to/from client in an SQL function",
                            sqlstate::kFeatureNotSupported);
  if (!parsed.as_of().empty()) return unimplemented("AS OF SYSTEM TIME in a routine");
  if (tag == "EXPLAIN" || tag == "CREATE TABLE AS" || tag == "DECLARE CURSOR" ||
      tag.starts_with("SELECT"))
    variables = names;
  Result<UtilityResult> done = collect(parsed, [&](Invocation r) { return s_.run_utility(r); });
  variables = nullptr;
  const std::string& message = done.status().message();
  if (const size_t at = message.find(" cannot run inside a transaction block");
      at != message.npos && !s_.in_block())
    return failed_precondition(message.substr(0, at) + " cannot be executed from a function",
                               sqlstate::kActiveSqlTransaction);
  return done;
}

Status SessionImpl::RoutineHost::open_cursor(std::string* name, const ParsedStatement& query,
                                             Variables* names, PlanRef plan,
                                             std::vector<Datum> params, bool scroll) {
  RETURN_IF_ERROR(runner.check_may_wait());
  if (name->empty()) {
    do *name = fmt::format("<unnamed portal {}>", ++unnamed_cursors_);
    while (s_.portals_.contains(*name));
  }
  const Status taken =
      invalid_argument("cursor \"" + *name + "\" already in use", sqlstate::kDuplicateCursor);
  if (s_.portals_.contains(*name)) return taken;
  constexpr size_t kCursorsMax = 10'000;
  if (s_.portals_.size() >= kCursorsMax) return resource_exhausted("too many open cursors");
  auto statement = std::make_shared<CachedStatement>();
  statement->plan = plan;
  auto portal = std::make_unique<Portal>();
  portal->name = *name;
  statement->parsed = query;
  variables = names;
  const Result<PlanRef> keyed =
      plan->command == Command::kSelect ? s_.plan_with_keys(*statement) : plan;
  variables = nullptr;
  ASSIGN_OR_RETURN(portal->keyed, keyed);
  portal->statement = std::move(statement);
  portal->params = std::move(params);
  portal->text = query.text();
  portal->scroll = scroll && plan->read_only;
  RETURN_IF_ERROR(Fiber::wait(s_.start_cursor(portal.get())));
  return s_.portals_.try_emplace(*name, std::move(portal)).second ? Status() : taken;
}

Result<UtilityResult> SessionImpl::RoutineHost::fetch(const FetchStatement& fetch) {
  return collect({}, [&](Invocation r) { return s_.fetch(&fetch, r); });
}

Status SessionImpl::RoutineHost::close_cursor(const std::string& name) {
  if (name.empty()) return not_found("cursor \"\" does not exist", sqlstate::kInvalidCursorName);
  const CloseStatement close{name};
  return collect({}, [&](Invocation r) { return s_.close_cursor(&close, r); }).status();
}

// --- DDL ---

bool SessionImpl::RoutineHost::may_be_called(const Statement& statement) const {
  const StatementBody& b = statement.body;
  const bool evaluates =
      std::holds_alternative<Ddl>(b) || std::holds_alternative<CopyStatement>(b) ||
      std::holds_alternative<ExecuteStatement>(b) || std::holds_alternative<ExplainStatement>(b);
  return evaluates && std::ranges::any_of(s_.catalog_->objects(), [](const auto& o) {
           return o.second->kind() == ObjectKind::kRoutine;
         });
}

Status SessionImpl::RoutineHost::check_body(Statement* statement, const ParsedStatement& parsed) {
  auto* change = std::get_if<RoutineChange>(std::get_if<Ddl>(&statement->body));
  auto* s = change != nullptr ? std::get_if<CreateRoutine>(&change->statement->body) : nullptr;
  if (s == nullptr || s->routine.language == Language::kInternal) return {};
  const bool checks = setting("check_function_bodies") != "off";
  RoutineDescriptor& r = s->routine;
  const bool quoted = r.form == RoutineDescriptor::Form::kQuoted;
  if (!checks && quoted) return {};
  const TypeScope types(s_.eval_.io);
  const std::string schema =
      s->name.schema.empty() ? default_creation_schema(analyze_context()) : s->name.schema;
  const auto validate = [&] { return routine::validate(runner, &r, schema, checks); };
  RoutineDescriptor only_settings;
  only_settings.settings = r.settings;
  // As in PostgreSQL, SET clauses don't decide what a body in the standard's form means.
  Status done = quoted ? as_routine(only_settings, validate) : validate();
  // The dump of an unbound body has the names as they were written, and an empty search path.
  if (!done.ok() && !checks && s_.world_.current_schemas(false).empty()) {
    done = as_routine(only_settings, validate);
    if (!done.ok() && client != nullptr)
      s_.notice(client, "WARNING",
                ddl_error(sqlstate::kWarning, "the body of \"" + r.name + "\" is not bound")
                    .with_detail("Its names are looked up at each call: " + done.message() + ".")
                    .with_hint("Create it again with the search path that it was written for."));
    if (!done.ok()) return {};
  }
  if (!s_.node_.client.active(Version::kThirdRelease)) r.bound.reset();
  if (r.bound) r.format = 2;
  const int32_t prefix = r.form == RoutineDescriptor::Form::kReturn ? std::ssize("SELECT") : 0;
  return from_body(done, std::max(0, body_position(parsed, r.body) - prefix));
}

Status SessionImpl::RoutineHost::before_ddl(const Ddl& ddl, const DdlContext& c) {
  if (in_schema_change_) return unimplemented("a schema change inside another one");
  if (!running()) return {};
  const auto& data = static_cast<const CatalogData&>(*s_.catalog_);
  std::vector<Oid> tables = tables_of(data, c, ddl);
  std::vector<ObjectName> names;
  if (const auto* s = std::get_if<CreateIndex>(&ddl)) names = {s->table};
  if (const auto* s = std::get_if<DropObjects>(&ddl); s && s->kind == DropKind::kTable)
    names = s->names;
  for (const ObjectName& name : names)
    if (const TablePtr t = lookup_table(data, c, name)) tables.push_back(t->oid);
  const auto* create = std::get_if<CreateTable>(&ddl);
  for (Oid oid : tables)
    if ((create == nullptr || create->partition_of) && runner.uses_table(oid))
      return ddl_error(
          sqlstate::kObjectInUse,
          fmt::format("cannot {} \"{}\" because it is being used by active queries in this session",
                      std::holds_alternative<Truncate>(ddl) ? "TRUNCATE"
                      : create != nullptr                   ? "CREATE TABLE .. PARTITION OF"
                                                            : utility_tag_,
                      data.table(oid)->name));
  return {};
}

std::vector<TablePtr> SessionImpl::RoutineHost::truncated_with_triggers(const Ddl& ddl,
                                                                        const DdlContext& c) const {
  std::vector<TablePtr> out;
  if (!std::holds_alternative<Truncate>(ddl)) return out;
  const auto& data = static_cast<const CatalogData&>(*s_.catalog_);
  if (!authorize_ddl(data, c, ddl).ok()) return out;
  for (Oid oid : truncated_tables(data, c, std::get<Truncate>(ddl)))
    if (std::ranges::any_of(data.table(oid)->triggers, [](const TriggerDescriptor& t) {
          return t.fires_on(TriggerEvent::kTruncate);
        }))
      out.push_back(data.table(oid));
  return out;
}

Status SessionImpl::RoutineHost::truncate(const Ddl& ddl, const std::vector<TablePtr>& tables,
                                          DdlContext* c) {
  RETURN_IF_ERROR(Fiber::wait(s_.need_txn()));
  RETURN_IF_ERROR(Fiber::wait(s_.settle_portals(CachedStatement())));
  s_.begin_statement();
  ExecContext exec;
  s_.fill_exec(&exec, {});
  exec.system.catalog = nullptr;
  std::deque<TableWrite> writes;
  std::deque<TableTriggers> triggers;
  for (const TablePtr& table : tables) {
    writes.emplace_back().table = table;
    RETURN_IF_ERROR(add_triggers(s_.plan_context(), static_cast<uint8_t>(TriggerEvent::kTruncate),
                                 &writes.back()));
    RETURN_IF_ERROR(triggers.emplace_back(writes.back(), exec)
                        .begin(static_cast<uint8_t>(TriggerEvent::kTruncate), {}));
  }
  ++s_.statements_in_txn_;
  RETURN_IF_ERROR(Fiber::wait(s_.ddl_in_block(&ddl, c)));
  for (TableTriggers& t : triggers) RETURN_IF_ERROR(t.finish());
  return {};
}

}  // namespace quorate::sql
