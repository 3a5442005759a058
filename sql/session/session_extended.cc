// The extended protocol.
#include "base/memory.h"
#include "base/work_meter.h"
#include "sql/commands/dispatch.h"
#include "sql/context/error_details.h"
#include "sql/context/plan_choice.h"
#include "sql/context/prepared_moment.h"
#include "sql/parse/length.h"
#include "sql/session/bound_value.h"
#include "sql/session/session_impl.h"
#include "sql/session/session_running.h"
#include "values/types/text_io.h"

namespace quorate::sql {

using runtime::Task;

namespace {

Status no_statement(std::string_view name) {
  if (name.empty())
    return Status(StatusCode::kNotFound, sqlstate::kInvalidSqlStatementName,
                  "unnamed prepared statement does not exist");
  return Status(StatusCode::kNotFound, sqlstate::kInvalidSqlStatementName,
                "prepared statement \"" + std::string(name) + "\" does not exist");
}

Status no_portal(std::string_view name) {
  return Status(StatusCode::kNotFound, sqlstate::kInvalidCursorName,
                "portal \"" + std::string(name) + "\" does not exist");
}

Status violation(std::string message) {
  return Status(StatusCode::kInvalidArgument, sqlstate::kProtocolViolation, std::move(message));
}

// As PostgreSQL, which by default does not show the value.
Status of_parameter(Status s, std::string_view portal, size_t parameter, int16_t format) {
  std::string where = portal.empty() ? "unnamed portal" : "portal \"" + std::string(portal) + "\"";
  where += " parameter $" + std::to_string(parameter + 1);
  const bool undecoded = s.sqlstate() == sqlstate::kCharacterNotInRepertoire;
  if (format == 0 && !undecoded) where += " = '...'";
  return std::move(s).with_where(std::move(where));
}

}  // namespace

Task<Status> SessionImpl::parse(std::string_view name, std::string_view text,
                                std::vector<Oid> types, ResultSink* sink) {
  Running running(*this);
  s_.meter.note_query(text);
  CO_RETURN_IF_ERROR(check_utf8(text));
  if (!name.empty() && s_.state.prepared.contains(name)) {
    co_return Status(StatusCode::kAlreadyExists, sqlstate::kDuplicatePreparedStatement,
                     "prepared statement \"" + std::string(name) + "\" already exists");
  }
  if (!name.empty()) CO_RETURN_IF_ERROR(s_.preparer.check_room_for_statement());
  if (name.empty()) s_.state.prepared.erase(std::string());
  auto prepared = std::make_shared<PreparedStatement>();
  CO_RETURN_IF_ERROR(within_limits(AllocationLimit::kAnySize, [&] {
    prepared->text = text;
    return Status();
  }));
  prepared->made = s_.eval.statement_micros;
  for (Oid t : types) prepared->declared.push_back(Type{t == 0 ? oid::kUnknown : t, -1});
  TrialMoment moment(s_);
  // Drivers that parse the same text again and again find its plan without parsing.
  if (s_.transaction.block != Block::kFailed && s_.transaction.writer == nullptr) {
    s_.preparer.choose_catalog(text, prepared->declared);
    CO_RETURN_IF_ERROR(co_await s_.versions.need_catalog());
    if (s_.preparer.find_prepared(prepared.get())) {
      s_.state.prepared[std::string(name)] = std::move(prepared);
      co_return Status();
    }
  }
  CO_RETURN_IF_ERROR(check_length(text));
  Result<std::vector<ParsedStatement>> list = interruptibly([text] { return sql::parse(text); });
  if (!list.ok()) co_return list.status();
  if (list->size() > 1) {
    co_return Status(StatusCode::kInvalidArgument, sqlstate::kSyntaxError,
                     "cannot insert multiple commands into a prepared statement");
  }
  if (list->empty()) {
    prepared->empty = true;
  } else {
    prepared->parsed = std::move((*list)[0]);
    if (s_.transaction.block == Block::kFailed && !prepared->parsed.is_transaction_control())
      co_return in_failed_block();
    Result<StatementRef> made = co_await moment.current(prepared.get());
    if (!made.ok()) co_return made.status();
    s_.preparer.tell_notices(sink);
  }
  s_.state.prepared[std::string(name)] = std::move(prepared);
  if (s_.transaction.txn == nullptr) s_.versions.drop_catalog();
  co_return Status();
}

Status SessionImpl::bind(std::string_view portal, std::string_view statement,
                         std::span<const BoundParameter> params,
                         std::span<const int16_t> result_formats) {
  const Running running(*this);
  return bind_now(portal, statement, params, result_formats);
}

Status SessionImpl::bind_now(std::string_view portal_name, std::string_view statement_name,
                             std::span<const BoundParameter> params,
                             std::span<const int16_t> result_formats) {
  auto found = s_.state.prepared.find(statement_name);
  if (found == s_.state.prepared.end()) return no_statement(statement_name);
  PreparedStatement& prepared = *found->second;
  if (s_.transaction.block == Block::kFailed && !prepared.empty &&
      !prepared.parsed.is_transaction_control())
    return in_failed_block();
  const std::vector<Type>& types =
      prepared.current != nullptr ? prepared.current->params : prepared.declared;
  if (params.size() != types.size()) {
    return violation("bind message supplies " + std::to_string(params.size()) +
                     " parameters, but prepared statement \"" + std::string(statement_name) +
                     "\" requires " + std::to_string(types.size()));
  }
  auto existing = s_.portals.open.find(portal_name);
  if (existing != s_.portals.open.end() && !portal_name.empty()) {
    return Status(StatusCode::kAlreadyExists, sqlstate::kDuplicateCursor,
                  "cursor \"" + std::string(portal_name) + "\" already exists");
  }
  // A nameless portal is made of the last one that has been run.
  Portals::Map::node_type node;
  if (portal_name.empty() && existing == s_.portals.open.end()) node = std::move(spare_portal_);
  std::unique_ptr<Portal> portal;
  if (!node.empty()) portal = std::move(node.mapped());
  if (portal == nullptr) portal = std::make_unique<Portal>();
  portal->name = portal_name;
  portal->params.clear();
  portal->empty = prepared.empty;
  portal->prepared = found->second;
  // Marks rise, so this one lies between those of the newest savepoint and of the next.
  const std::vector<Savepoint>& savepoints = s_.transaction.savepoints;
  portal->made_at_mark = savepoints.empty() ? 0 : savepoints.back().mark + 1;

  for (size_t i = 0; i < params.size(); ++i) {
    if (params[i].bytes && params[i].format != 0 && params[i].format != 1)
      return invalid_argument("unsupported format code: " + std::to_string(params[i].format));
    Result<Datum> v = bound_value(types[i], params[i], s_.eval.io);
    if (!v.ok() && !params[i].bytes) return v.status();
    if (!v.ok()) return of_parameter(v.status(), portal_name, i, params[i].format);
    portal->params.push_back(std::move(*v).own());
  }
  if (prepared.current != nullptr && prepared.current->plan != nullptr)
    RETURN_IF_ERROR(
        check_result_formats(result_formats.size(), prepared.current->plan->columns.size()));
  for (int16_t f : result_formats)
    if (f != 0 && f != 1) return invalid_argument("unsupported format code: " + std::to_string(f));
  if (!portal_name.empty()) RETURN_IF_ERROR(s_.portals.check_room_for_portal());
  portal->formats.assign(result_formats.begin(), result_formats.end());
  if (existing != s_.portals.open.end()) {
    existing->second = std::move(portal);
  } else if (!node.empty()) {
    node.mapped() = std::move(portal);
    s_.portals.open.insert(std::move(node));
  } else {
    s_.portals.open.emplace(std::string(portal_name), std::move(portal));
  }
  return Status();
}

Task<Result<Session::Description>> SessionImpl::describe() {
  Description d;
  if (described_->plan != nullptr) {
    d.has_rows = described_->gives_rows();
    d.shape = shape_of(*described_, {});
    co_return d;
  }
  CO_ASSIGN_OR_RETURN(command_columns_, co_await commands::describe_command(&s_, described_.get()));
  d.has_rows = !command_columns_.empty();
  d.shape = {.columns = command_columns_};
  co_return d;
}

Task<Result<Session::Description>> SessionImpl::describe_statement(std::string_view name) {
  Running running(*this);
  auto found = s_.state.prepared.find(name);
  if (found == s_.state.prepared.end()) co_return no_statement(name);
  std::shared_ptr<PreparedStatement> prepared = found->second;
  if (prepared->empty) co_return Description();
  TrialMoment moment(s_);
  Result<StatementRef> s = co_await moment.current(prepared.get());
  if (!s.ok()) co_return s.status();
  described_ = *s;
  Result<Description> d = co_await describe();
  if (!d.ok()) co_return d;
  for (const Type& t : described_->params) d->params.push_back(t.oid);
  if (s_.transaction.txn == nullptr) s_.versions.drop_catalog();
  co_return d;
}

Task<Result<Session::Description>> SessionImpl::describe_portal(std::string_view name) {
  Running running(*this);
  auto found = s_.portals.open.find(name);
  if (found == s_.portals.open.end()) co_return no_portal(name);
  described_formats_ = found->second->formats;
  if (found->second->empty) co_return Description();
  TrialMoment moment(s_);
  if (found->second->statement != nullptr) {
    described_ = found->second->statement;
  } else {
    std::shared_ptr<PreparedStatement> prepared = found->second->prepared;
    Result<StatementRef> s = co_await moment.current(prepared.get(), found->second->params);
    if (!s.ok()) co_return s.status();
    described_ = *s;
  }
  Result<Description> d = co_await describe();
  if (!d.ok()) co_return d;
  if (d->has_rows && s_.transaction.block == Block::kFailed) co_return in_failed_block();
  if (d->has_rows)
    CO_RETURN_IF_ERROR(check_result_formats(described_formats_.size(), d->shape.columns.size()));
  d->shape.formats = described_formats_;
  co_return d;
}

Task<Status> SessionImpl::execute(std::string_view name, uint64_t rows_max, bool commits,
                                  ResultSink* sink) {
  Running running(*this);
  s_.client = sink;
  // Its text must outlive the portal, which a commit may close.
  std::shared_ptr<const PreparedStatement> prepared;
  if (auto found = s_.portals.open.find(name); found != s_.portals.open.end())
    prepared = found->second->prepared;
  if (prepared != nullptr) {
    s_.client_text = prepared->text;
    s_.meter.note_query(prepared->text);
  } else {
    s_.meter.begin_measuring({});
  }
  Status s = co_await execute_portal(std::string(name), rows_max, commits, sink);
  if (!s.ok()) co_await s_.block.failed();
  if (!s.ok()) s = co_await explain_error(&s_, std::move(s));
  s_.versions.leave_catalog();
  tell_settings(sink);
  s_.meter.end_measuring(s);
  s_.meter.log_end();
  co_return s;
}

Task<Status> SessionImpl::execute_portal(std::string name, uint64_t rows_max, bool commits,
                                         ResultSink* sink) {
  if (!failed_now_.ok()) co_return std::exchange(failed_now_, Status());
  if (must_wait_for_memory()) CO_RETURN_IF_ERROR(co_await wait_for_memory());
  auto found = s_.portals.open.find(name);
  if (found == s_.portals.open.end()) co_return no_portal(name);
  Portal* portal = found->second.get();
  if (portal->empty) {
    sink->empty_query();
    co_return Status();
  }
  if (s_.transaction.block == Block::kFailed &&
      (portal->is_cursor || !portal->prepared->parsed.is_transaction_control()))
    co_return in_failed_block();
  CO_RETURN_IF_ERROR(portal->check_runnable());
  if (portal->is_cursor) co_return unimplemented("Execute of a cursor that SQL declared");
  if (!portal->started) {
    std::shared_ptr<PreparedStatement> prepared = portal->prepared;
    Result<StatementRef> s = co_await current_to_run(&s_, prepared.get(), portal->params, commits);
    if (!s.ok()) co_return s.status();
    portal->statement = *s;
  }
  const bool implicit = !s_.transaction.in_block();
  // A pipeline up to its Sync is one transaction.
  if (!commits) s_.block.begin_implicit();
  const CachedStatement& statement = *portal->statement;

  // JDBC sends a row limit with each executeUpdate().
  bool to_end =
      !portal->started && (rows_max == 0 || !statement.gives_rows() || statement.parsed.is_call());
  if (to_end) {
    // It runs once, out of the session's list: what it does may end the transaction.
    Portals::Map::node_type node = s_.portals.open.extract(found);
    Portal* const own = node.mapped().get();
    Invocation r{
        .statement = own->statement, .params = own->params, .formats = own->formats, .sink = sink};
    // The failure of an earlier statement's deferred check is the Sync's, and not this statement's.
    r.commits = implicit && commits && s_.transaction.deferred.empty();
    r.extended = true;
    Status s = co_await run(r);
    if (own->name.empty()) {
      keep_as_spare(std::move(node));
    } else if (s_.transaction.block != Block::kNone) {
      own->started = own->done = true;
      own->failed = !s.ok();
      s_.portals.open.insert(std::move(node));
    }
    co_return s;
  }
  if (!portal->started && needs_clock(statement)) CO_RETURN_IF_ERROR(co_await wait_for_clock());
  if (!portal->started)
    portal->statement = statement_for_values(s_, std::move(portal->statement), portal->params);
  s_.meter.measure(portal->statement);
  s_.meter.cost.resumed = portal->started;
  co_return co_await s_.portals.execute_some(portal, rows_max, sink);
}

// Of a nameless portal that has never been started. Only its memory stays.
void SessionImpl::keep_as_spare(Portals::Map::node_type node) {
  Portal& portal = *node.mapped();
  portal.prepared = nullptr;
  portal.statement = nullptr;
  portal.params.clear();
  spare_portal_ = std::move(node);
}

void SessionImpl::close_statement(std::string_view name) {
  auto found = s_.state.prepared.find(name);
  if (found != s_.state.prepared.end()) s_.state.prepared.erase(found);
}

void SessionImpl::close_portal(std::string_view name) {
  auto found = s_.portals.open.find(name);
  if (found != s_.portals.open.end()) s_.portals.open.erase(found);
}

Task<Status> SessionImpl::sync(ResultSink* sink) {
  Running running(*this);
  s_.client = sink;
  Status s;
  if (!s_.transaction.in_block()) {
    if (s_.transaction.txn != nullptr || s_.transaction.block == Block::kImplicit)
      s = co_await s_.block.commit_all();
    if (!s.ok()) s = co_await explain_error(&s_, std::move(s));
    s_.versions.leave_catalog();
    if (!s_.portals.open.empty()) s_.portals.drop_portals(true);
  }
  tell_settings(sink);
  co_return s;
}

Task<void> SessionImpl::fail() { co_await s_.block.failed(); }

}  // namespace quorate::sql
