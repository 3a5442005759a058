#include "sql/session/session.h"

#include "base/memory.h"
#include "base/work_meter.h"
#include "runtime/memory_wait.h"
#include "sql/commands/dispatch.h"
#include "sql/context/error_details.h"
#include "sql/context/feeds.h"
#include "sql/context/past.h"
#include "sql/context/staleness.h"
#include "sql/parse/length.h"
#include "sql/parse/passphrase.h"
#include "sql/session/session_running.h"
#include "values/types/scalar_io.h"
#include "values/types/text_io.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {

using runtime::Task;

SessionImpl::Running::Running(SessionImpl& session) : session_(session) {
  SessionContext& s = session.s_;
  CHECK(s.node.core == runtime::this_core());
  if (session.cancel_.cancelled()) session.cancel_ = runtime::CancelSource();
  session.running_ = true;
  s.cancel = session.cancel_.token();
  s.eval.statement_micros = s.clock_micros();
  if (s.state.reloaded_at != s.node.defaults->reloaded_at()) s.take_server_defaults();
  begin_statement();
}

void SessionImpl::Running::begin_statement() {
  SessionContext& s = session_.s_;
  renew(s.statement);
  if (!s.transaction.time_fixed) s.eval.io.transaction_micros = s.eval.statement_micros;
  s.follow_settings();
  if (session_.memory_ != nullptr)
    session_.memory_->begin_statement(s.settings.typed().statement_memory);
  stop_timer();
  const int64_t timeout_ms = s.settings.typed().statement_timeout_ms;
  if (timeout_ms <= 0) return;
  timer_ = s.node.client.env().executor->schedule_after(
      std::chrono::milliseconds(timeout_ms), [session = &session_] {
        session->cancel(deadline_exceeded("canceling statement due to statement timeout"));
      });
}

void SessionImpl::Running::stop_timer() {
  if (timer_ != 0) session_.s_.node.client.env().executor->cancel_timer(timer_);
  timer_ = 0;
}

SessionImpl::Running::~Running() {
  session_.running_ = false;
  session_.s_.client = nullptr;
  session_.s_.client_text = {};
  stop_timer();
  recover_memory();
}

SessionImpl::SessionImpl(NodeServices* node, SessionOptions options, MovedSession moved)
    : s_(*node, std::move(moved.state)),
      services_(*node, s_, this, std::move(moved.services)),
      memory_(options.memory),
      watch_client_(std::move(options.watch_client)),
      client_watch_(moved.client_watch) {
  s_.cancel = cancel_.token();
  s_.runner.straight = &straight_;
  s_.delegation = &delegator_;
  s_.terminate = std::move(options.terminate);
  services_.routines = s_.routines = &routines_.runner;
  services_.channels.on_arrival = std::move(options.notified);
  node->sessions.push_back(this);
  const Running sets_up_eval(*this);  // Bind reads parameters before any statement runs
}

SessionImpl::~SessionImpl() {
  std::erase(s_.node.sessions, static_cast<SessionHandle*>(this));
  s_.close();
}

Task<Result<std::unique_ptr<Session>>> Session::open(NodeServices* node, SessionOptions options) {
  CO_ASSIGN_OR_RETURN(const Oid role, co_await authenticate(&node->catalog, &node->auth, &options));
  auto session = std::make_unique<SessionImpl>(node, options, MovedSession());
  Status s = co_await session->start(std::move(options), role);
  if (!s.ok()) co_return s;
  co_return std::unique_ptr<Session>(std::move(session));
}

static Task<Status> find_database(SessionContext* session) {
  const bool without_lease = session->node.auth.without_lease;
  if (without_lease) session->transaction.catalog = session->node.catalog.last_known();
  const Status found = co_await session->versions.need_catalog();
  if (found.sqlstate() != sqlstate::kInvalidCatalogName || without_lease) co_return found;
  // Another node may just have created it.
  CO_RETURN_IF_ERROR(co_await session->node.catalog.catch_up());
  co_return co_await session->versions.need_catalog();
}

// Lists the session in its database. It first waits for a statement that drops, renames or copies
// that database, and then looks the name up again (safety: database-in-use).
static Task<Status> enter_database(SessionContext* session) {
  constexpr int64_t kLoginWaitMillisMax = 60'000;
  SessionState& state = session->state;
  locks::TransactionLocks held(session->node.catalog.table_locks());
  locks::WaitOptions options;
  options.timeout_ms = kLoginWaitMillisMax;
  options.cancel = session->cancel;
  for (;;) {
    CO_RETURN_IF_ERROR(co_await find_database(session));
    const TableUses use(1, TableUse{state.own_database, TableMode::kRowExclusive});
    if (session->node.auth.without_lease || (held.missing(use).empty() && !held.are_lost())) break;
    state.own_database = 0;
    session->versions.drop_catalog();
    held.release_since(0);
    const Status locked = co_await held.lock(use, &options);
    if (locked.code() != StatusCode::kAborted) CO_RETURN_IF_ERROR(locked);
  }
  state.listing =
      session->node.directory.add({state.about.pid, state.about.role, state.own_database});
  co_return Status();
}

Task<Status> SessionImpl::start(SessionOptions options, Oid role) {
  SessionRow& about = s_.state.about;
  about.pid = options.backend_pid;
  about.role = role;
  about.user = options.user;
  about.database = options.database;
  about.client_addr = options.client_addr;
  about.client_port = options.client_port;
  about.tls = options.channel.details;
  about.backend_start = s_.state.state_change = s_.clock_micros();
  s_.state.replication = options.replication;
  Status s = co_await enter_database(&s_);
  // A node that has just started must not serve by other defaults than the cluster's.
  if (s.ok() && !s_.node.defaults->known().at &&
      (!s_.node.auth.without_lease || s_.node.catalog.snapshot() != nullptr))
    s = co_await s_.node.defaults->read(&s_.node.client, s_.cancel);
  s_.take_server_defaults();
  if (s.ok()) s = admit();
  s_.audit("login", "", s);
  CO_RETURN_IF_ERROR(s);
  for (const auto& [name, value] : options.settings) {
    CO_RETURN_IF_ERROR(s_.settings.set(name, value, false, SettingInput::kStartup));
    s_.settings.make_default(name, SettingSource::kClient);
  }
  if (s_.node.auth.has_tls) s_.settings.force("ssl", "on");
  s_.settings.commit();
  ++s_.usage.of_database()[Use::kSessions];
  s_.block.show_modes();
  (void)s_.settings.take_reports();
  s_.follow_settings();
  watch_client();
  s_.versions.drop_catalog();
  co_return s;
}

Status SessionImpl::admit() {
  const RolePtr role = find_role(*s_.transaction.catalog, s_.state.about.role);
  if (!role)
    return invalid_argument("role \"" + s_.state.about.user + "\" does not exist",
                            sqlstate::kInvalidAuthorizationSpecification);
  if (s_.state.replication && !role->superuser && !role->replication)
    return denied("must be superuser or replication role to start walsender");
  const DatabaseDescriptor& database = *s_.transaction.catalog->database(s_.state.about.database);
  RETURN_IF_ERROR(s_.versions.check_connect(database));
  if (!role->superuser && (role->connection_limit >= 0 || database.connection_limit >= 0)) {
    const int32_t of_role =
        s_.node.directory.count([&](const auto& s) { return s.role == role->oid; });
    const int32_t of_database =
        s_.node.directory.count([&](const auto& s) { return s.database == database.oid; });
    if (role->connection_limit >= 0 && of_role > role->connection_limit)
      return resource_exhausted("too many connections for role \"" + role->name + "\"",
                                sqlstate::kTooManyConnections);
    if (database.connection_limit >= 0 && of_database > database.connection_limit)
      return resource_exhausted("too many connections for database \"" + database.name + "\"",
                                sqlstate::kTooManyConnections);
  }
  if (database.sql_ascii) {
    s_.settings.force("server_encoding", "SQL_ASCII");
    RETURN_IF_ERROR(s_.settings.set("client_encoding", "SQL_ASCII", false, SettingInput::kStartup));
    s_.settings.make_default("client_encoding", SettingSource::kDatabase);
  }
  s_.roles.log_in(*role, database);
  return {};
}

// A client can still set its timeout, end its transaction, and look at the monitoring views.
bool SessionImpl::needs_clock(const CachedStatement& statement) const {
  if (!s_.node.client.is_clock_in_doubt() || s_.in_routine() || s_.transaction.catalog_unleased)
    return false;
  const std::string_view tag = statement.tag;
  return tag != "SET" && tag != "RESET" && tag != "SHOW" && tag != "COMMIT" && tag != "ROLLBACK";
}

// The statement begins when the time is known, so that now() is right.
Task<Status> SessionImpl::wait_for_clock() {
  const WaitScope wait(s_.statement.waiting, wait_event::kClockCheck);
  CO_RETURN_IF_ERROR(co_await s_.node.client.wait_for_clock(s_.cancel));
  s_.eval.statement_micros = s_.clock_micros();
  if (!s_.transaction.time_fixed) s_.eval.io.transaction_micros = s_.eval.statement_micros;
  co_return Status();
}

Task<Status> SessionImpl::run_after_clock(Invocation r) {
  CO_RETURN_IF_ERROR(co_await wait_for_clock());
  Task<Status> running = commands::run_statement({std::move(r), s_, services_});
  co_return co_await running;
}

Task<Status> SessionImpl::run(Invocation r) {
  if (needs_clock(*r.statement)) return run_after_clock(std::move(r));
  return commands::run_statement({std::move(r), s_, services_});
}

Task<Status> SessionImpl::run_work(const Work* work, ResultSink* sink) {
  const Running running(*this);
  s_.client = sink;
  const Status s = co_await (*work)(&s_);
  if (!s.ok()) co_await s_.block.failed();
  s_.versions.leave_catalog();
  co_return s;
}

Task<Status> SessionImpl::wait_for_memory() {
  return runtime::wait_to_begin(*s_.node.client.env().executor, memory_, s_.cancel);
}

// --- simple queries ---

static Task<Status> take_catalog(SessionContext* session, std::string_view text) {
  session->preparer.choose_catalog(text, {});
  return session->versions.need_catalog();
}

Task<Status> SessionImpl::run_query(std::string_view text, ResultSink* sink) {
  Running running(*this);
  s_.client = sink;
  s_.client_text = text;
  s_.meter.note_query(text);
  Status s = co_await run_query_inner(text, sink, running);
  if (!s.ok()) co_await s_.block.failed();
  if (!s.ok()) s = co_await explain_error(&s_, std::move(s));
  s_.versions.leave_catalog();
  tell_settings(sink);
  s_.meter.end_measuring(s);
  s_.meter.log_end();
  co_return s;
}

Task<Status> SessionImpl::run_query_inner(std::string_view text, ResultSink* sink,
                                          Running& running) {
  if (must_wait_for_memory()) CO_RETURN_IF_ERROR(co_await wait_for_memory());
  CO_RETURN_IF_ERROR(check_utf8(text));
  if (Feeds* feeds = s_.state.replication ? s_.node.server->feeds() : nullptr;
      feeds != nullptr && feeds->is_command(text)) {
    running.stop_timer();
    co_return co_await feeds->run_command(&s_, text);
  }
  // A protocol portal without a name does not live beyond the next query.
  s_.portals.open.erase(std::string());
  // In a failed block nothing is looked up, and nothing may be left of the text before.
  s_.preparer.forget_text();
  if (s_.transaction.block != Block::kFailed) {
    propose_stale(s_);
    const Status taken = co_await take_catalog(&s_, text);
    // COMMIT and ROLLBACK must end a block whose schema changes conflict. Others meet that again.
    if (taken.code() != StatusCode::kAborted || s_.transaction.writer == nullptr)
      CO_RETURN_IF_ERROR(taken);
    StatementRef known = s_.preparer.find_simple(text);
    if (known != nullptr && !confirm_stale(s_, known.get())) {
      CO_RETURN_IF_ERROR(co_await take_catalog(&s_, text));
      known = s_.preparer.find_simple(text);
    }
    if (known != nullptr && s_.preparer.literal_params(text, *known).ok()) {
      Invocation r{
          .statement = known, .params = s_.preparer.literals(), .sink = sink, .describe = true};
      r.commits = !s_.transaction.in_block();
      co_return co_await run(r);
    }
  }
  s_.perhaps_fail_check();
  CO_RETURN_IF_ERROR(check_length(text));
  Result<std::vector<ParsedStatement>> list = interruptibly([text] { return sql::parse(text); });
  if (!list.ok()) co_return list.status();
  if (list->empty()) {
    sink->empty_query();
    co_return Status();
  }
  if (list->size() > 1) co_return co_await run_many(std::move(*list), sink, running);
  if (!(*list)[0].as_of().empty()) {
    // Its plan is of another catalog, and nobody asks for it again.
    s_.preparer.forget_text();
    CO_RETURN_IF_ERROR(look_back(s_, (*list)[0]));
  }
  // It may be large, and would be planned twice.
  if (s_.transaction.modes.stale && (*list)[0].tag() == "INSERT") {
    withdraw_stale(s_);
    CO_RETURN_IF_ERROR(co_await take_catalog(&s_, text));
  }
  Result<StatementRef> statement = co_await s_.preparer.simple_statement(text, (*list)[0]);
  if (!confirm_stale(s_, statement.ok() ? statement->get() : nullptr)) {
    CO_RETURN_IF_ERROR(co_await take_catalog(&s_, text));
    statement = co_await s_.preparer.simple_statement(text, (*list)[0]);
  }
  if (!statement.ok()) co_return statement.status();
  if (!s_.preparer.literal_params(text, **statement).ok()) {
    // The analyzer reads literals in an order of its own: it says what is wrong with the text.
    s_.preparer.forget_text();
    statement = co_await s_.preparer.simple_statement(text, (*list)[0]);
    if (!statement.ok()) co_return statement.status();
    CO_RETURN_IF_ERROR(s_.preparer.literal_params(text, **statement));
  }
  Invocation r{
      .statement = *statement, .params = s_.preparer.literals(), .sink = sink, .describe = true};
  r.commits = !s_.transaction.in_block();
  co_return co_await run(r);
}

// Several statements in one string are one transaction where they don't say otherwise.
Task<Status> SessionImpl::run_many(std::vector<ParsedStatement> list, ResultSink* sink,
                                   Running& running) {
  for (size_t i = 0; i < list.size(); ++i) {
    if (i > 0) {
      s_.meter.measure_next_statement();
      running.begin_statement();
    }
    s_.block.begin_implicit();
    propose_stale(s_);
    CO_RETURN_IF_ERROR(look_back(s_, list[i]));
    Result<StatementRef> statement =
        co_await make_confirmed(&s_, std::move(list[i]), std::vector<Type>());
    if (!statement.ok()) co_return statement.status();
    Invocation r{.statement = *statement, .sink = sink, .describe = true};
    r.following = std::span(list).subspan(i + 1);
    r.commits = i + 1 == list.size() && s_.transaction.block == Block::kImplicit;
    CO_RETURN_IF_ERROR(co_await run(r));
    if (i + 1 < list.size()) CO_RETURN_IF_ERROR(cancel_.token().status());
  }
  if (s_.transaction.block == Block::kImplicit) co_return co_await s_.block.commit_all();
  co_return Status();
}

// --- from aside ---

void SessionImpl::cancel(Status reason) {
  if (running_) cancel_.cancel(std::move(reason));
}

runtime::CancelToken SessionImpl::running_token() const {
  return running_ ? cancel_.token() : runtime::CancelToken();
}

bool SessionImpl::terminate() {
  if (!s_.terminate) return false;
  ++s_.usage.of_database()[Use::kSessionsKilled];
  s_.terminate();
  cancel(Status(StatusCode::kUnavailable, sqlstate::kAdminShutdown,
                "terminating connection due to administrator command"));
  return true;
}

// A statement may finish: it can be the RESTORE CLUSTER that has replaced the database.
void SessionImpl::end_if_database_dropped() {
  if (running_ || !s_.terminate) return;
  if (s_.versions.own_database_in(*s_.node.catalog.newest()) != nullptr) return;
  s_.node.client.env().log.info("session {}: its database was dropped", s_.state.about.pid);
  s_.terminate();
}

// Its role and database may have been renamed or dropped since the session's last statement.
void SessionImpl::describe_names(SessionRow* row) const {
  if (s_.state.own_database == 0) return row->database.clear();
  const CatalogData& catalog = *s_.node.catalog.newest();
  const DatabaseDescriptor* database = s_.versions.own_database_in(catalog);
  row->database = database != nullptr ? database->name : "";
  const RolePtr role = find_role(catalog, row->role);
  row->user = role != nullptr ? role->name : "";
}

SessionRow SessionImpl::activity() const {
  SessionRow row = s_.state.about;
  describe_names(&row);
  const Datum application = name_input(s_.settings.find("application_name").value_or(""));
  row.application_name = application.as_bytes();
  if (running_)
    row.state = "active";
  else if (s_.transaction.block == Block::kFailed)
    row.state = "idle in transaction (aborted)";
  else
    row.state = s_.transaction.block == Block::kExplicit ? "idle in transaction" : "idle";
  row.query = without_password(s_.state.query);
  row.query_start = s_.state.query_start;
  row.state_change = s_.state.state_change;
  if (s_.transaction.time_fixed)
    row.xact_start = s_.eval.io.transaction_micros;
  else if (running_)
    row.xact_start = s_.eval.statement_micros;
  describe_work(&row);
  return row;
}

void SessionImpl::describe_work(SessionRow* row) const {
  row->node_id = s_.node.catalog.node().value;
  if (running_) row->query_id = s_.meter.key().query_id;
  const WaitEvent* event = running_ ? s_.statement.waiting : &wait_event::kClientRead;
  if (memory_ != nullptr && memory_->is_waiting()) event = &wait_event::kMemory;
  if (event != nullptr) {
    row->wait_event_type = event->type;
    row->wait_event = event->name;
  }
  if (row->xact_start != 0) row->isolation = s_.settings.find("transaction_isolation").value_or("");
  if (const auto progress = s_.statement.verifying.lock()) row->verifying = *progress;
  row->table_locks = s_.tables.list();
  if (s_.transaction.txn == nullptr) return;
  row->txn = s_.statement.waiting_txn ? s_.statement.waiting_txn : s_.transaction.txn->id();
  row->has_writes = s_.transaction.has_writes();
}

runtime::Duration SessionImpl::idle_limit() const {
  const Settings::Typed& t = s_.settings.typed();
  return std::chrono::milliseconds(s_.transaction.in_block() ? t.idle_in_transaction_ms
                                                             : t.idle_session_ms);
}

Status SessionImpl::idle_error() const {
  ++s_.usage.of_database()[Use::kSessionsTimedOut];
  if (s_.transaction.in_block())
    return Status(StatusCode::kDeadlineExceeded, sqlstate::kIdleInTransactionSessionTimeout,
                  "terminating connection due to idle-in-transaction timeout");
  return Status(StatusCode::kDeadlineExceeded, sqlstate::kIdleSessionTimeout,
                "terminating connection due to idle-session timeout");
}

char SessionImpl::transaction_status() const {
  switch (s_.transaction.block) {
    case Block::kExplicit:
      return 'T';
    case Block::kFailed:
      return 'E';
    case Block::kNone:
    case Block::kImplicit:
      break;
  }
  return 'I';
}

notify::NotificationPtr SessionImpl::next_notification() {
  return s_.transaction.block == Block::kNone && s_.transaction.txn == nullptr
             ? services_.channels.take()
             : nullptr;
}

void SessionImpl::report_settings(ResultSink* sink) const {
  for (const auto& [name, value] : s_.settings.reported()) sink->parameter_status(name, value);
}

void SessionImpl::tell_settings(ResultSink* sink) {
  if (!s_.settings.has_reports()) return;
  s_.follow_settings();  // the next Bind reads its parameters by them
  // The next transaction's are those of the defaults.
  if (s_.transaction.block == Block::kNone) s_.block.show_modes();
  watch_client();
  for (const auto& [name, value] : s_.settings.take_reports()) sink->parameter_status(name, value);
}

void SessionImpl::watch_client() {
  const Settings::Typed& t = s_.settings.typed();
  const ClientWatch watch{t.keep_alive, std::chrono::milliseconds(t.client_check_ms)};
  if (!watch_client_ || watch == client_watch_) return;
  client_watch_ = watch;
  watch_client_(watch);
}

}  // namespace quorate::sql
