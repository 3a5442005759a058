#include "sql/services/other_sessions.h"

#include <algorithm>

#include "range/keys.h"
#include "sql/services/advisory/session_part.h"
#include "sql/services/functions.h"
#include "sql/system/rows.h"
#include "sql/system/wait_graph.h"
#include "values/types/array.h"
#include "values/types/time/date_time.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kBlockersPatience = std::chrono::seconds(1);

void add_row_blockers(Activity* activity) {
  std::map<TxnId, SessionRow*> by_txn;
  for (SessionRow& s : activity->sessions) by_txn[s.txn] = &s;
  for (const RowLockRow& wait : activity->waits) {
    SessionRow* waiter = by_txn[wait.txn];
    if (!wait.waiting || waiter == nullptr || waiter->state != "active") continue;
    waiter->wait_event_type = wait_event::kRowLock.type;
    waiter->wait_event =
        (txn::is_lock_name(wait.key) ? wait_event::kAdvisoryLock : wait_event::kRowLock).name;
    if (const SessionRow* holder = by_txn[wait.blocker]) add_blocker(waiter, holder->pid);
  }
}

void add_advisory_blockers(const advisory::Queues& queues, Activity* activity) {
  for (const auto& [name, queue] : queues) {
    for (const advisory::Claim& claim : queue) {
      if (claim.granted) continue;
      const auto waiter = std::ranges::find(activity->sessions, claim.pid, &SessionRow::pid);
      if (waiter == activity->sessions.end()) continue;
      // The holders in its way, else the first waiter.
      for (const advisory::Claim& other : queue) {
        const bool ahead = other.granted || (&other < &claim && waiter->blocked_by.empty());
        if (ahead && !(other.shared && claim.shared)) add_blocker(&*waiter, other.pid);
      }
    }
  }
}

}  // namespace

Task<ActivityPtr> gather_activity(SessionServices* services, ActivityRequest request) {
  SessionContext& session = services->session;
  const NodeServices& node = services->node;
  const auto found = std::make_shared<Activity>();
  if (node.server->activity() != nullptr)
    *found = co_await node.server->activity()->gather(*node.client.env().executor, request,
                                                      session.cancel);
  if (!request.sessions) co_return found;
  add_row_blockers(found.get());
  add_table_blockers(found.get());
  if (std::ranges::count(found->sessions, wait_event::kAdvisoryLock.name,
                         &SessionRow::wait_event)) {
    const Result<advisory::Queues> queues =
        co_await advisory::queues_within(&session, kBlockersPatience);
    if (queues.ok()) add_advisory_blockers(*queues, found.get());
  }
  session.statement.seen_activity = found;
  co_return found;
}

Task<Result<ActivityPtr>> gather_whole_activity(SessionServices* services,
                                                ActivityRequest request) {
  request.waits_for_all = true;
  const ActivityPtr found = co_await gather_activity(services, request);
  CO_RETURN_IF_ERROR(services->session.cancel.status());
  CO_RETURN_IF_ERROR(found->failure);
  std::vector<Status>& warnings = services->session.statement.warnings;
  for (const NodeId node : found->left_out) {
    const std::string text = fmt::format("node {} is down, and is left out", node.value);
    if (std::ranges::count(warnings, text, &Status::message) == 0)
      warnings.push_back(failed_precondition(text, sqlstate::kWarning));
  }
  co_return found;
}

// --- functions ---

Task<Result<Datum>> ask_cluster(SessionServices* services, ActivityRequest request) {
  const Result<ActivityPtr> found = co_await gather_whole_activity(services, request);
  CO_RETURN_IF_ERROR(found.status());
  co_return void_value();
}

namespace {

// Null: there is none.
Result<const SessionRow*> find_session(SessionServices& services, int64_t pid) {
  const ActivityPtr& seen = services.session.statement.seen_activity;
  if (seen == nullptr)
    RETURN_IF_ERROR(services.session.await(ask_cluster(&services, {.sessions = true})).status());
  if (seen == nullptr) return nullptr;
  const auto found = std::ranges::find(seen->sessions, pid, &SessionRow::pid);
  return found == seen->sessions.end() ? nullptr : &*found;
}

Result<Datum> blocking_pids(SessionServices& services, Args args) {
  ASSIGN_OR_RETURN(const SessionRow* other, find_session(services, args[0].as_int()));
  return system::number_array(oid::kInt4,
                              other != nullptr ? other->blocked_by : std::vector<int32_t>());
}

// (pid, pids): whether it waits for one of them.
Result<Datum> is_blocked_by(SessionServices& services, Args args) {
  const Array pids = Array::open(args[1]);
  if (std::ranges::any_of(pids.values, &Datum::is_null))
    return invalid_argument("array must not contain nulls", sqlstate::kNullValueNotAllowed);
  ASSIGN_OR_RETURN(const SessionRow* other, find_session(services, args[0].as_int()));
  if (other == nullptr) return Datum::of_bool(false);
  const auto blocks = [other](const Datum& pid) {
    return std::ranges::count(other->blocked_by, pid.as_int()) > 0;
  };
  return Datum::of_bool(std::ranges::any_of(pids.values, blocks));
}

Status may_signal(const SessionContext& session, Oid role, bool terminates) {
  const Rights own = session.rights();
  if (!own.superuser() && Rights(*session.present(), session.state.database, role).superuser())
    return denied(terminates ? "must be a superuser to terminate superuser process"
                             : "must be a superuser to cancel superuser query");
  if (own.acts_as(role) || own.acts_as(kSignalBackendRole)) return {};
  return denied(
      fmt::format("must be a member of the role whose {} or member of pg_signal_backend",
                  terminates ? "process is being terminated" : "query is being canceled"));
}

Result<Datum> stop_remote_backend(SessionServices& services, int64_t pid, bool terminates) {
  // A session of this node that has ended.
  if (pid / kPidsPerNode == services.backend_pid() / kPidsPerNode &&
      services.session.statement.seen_activity == nullptr)
    return Datum::of_bool(false);
  ASSIGN_OR_RETURN(const SessionRow* other, find_session(services, pid));
  if (other == nullptr || other->node_id == services.node.catalog.node().value)
    return Datum::of_bool(false);
  RETURN_IF_ERROR(may_signal(services.session, other->role, terminates));
  services.node.server->activity()->signal(NodeId(other->node_id),
                                           {other->pid, other->role, terminates});
  return Datum::of_bool(true);
}

// Null if the session is on another reactor, or has ended.
SessionHandle* session_on_this_reactor(const SessionServices& services, int32_t pid) {
  for (SessionHandle* s : services.node.sessions)
    if (s->activity().pid == pid) return s;
  return nullptr;
}

bool stop_local_backend(SessionServices& services, int32_t pid, bool terminates) {
  SessionHandle* const session = session_on_this_reactor(services, pid);
  if (session == nullptr)
    services.node.server->stop_session(pid, terminates);
  else if (terminates)
    return session->terminate();
  else
    session->cancel(cancelled());
  return true;
}

// Gives whether the session of this node has ended in time, or true if that does not matter.
Task<Result<Datum>> await_end(SessionServices* services, int32_t pid, int64_t millis,
                              bool matters) {
  for (int64_t waited = 0, pause = 1; services->node.directory.find(pid); waited += pause) {
    if (waited >= millis) co_return Datum::of_bool(!matters);
    pause = std::min<int64_t>({2 * pause, 50, millis - waited});
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*services->node.client.env().executor,
                                                   std::chrono::milliseconds(pause),
                                                   services->session.cancel));
  }
  co_return Datum::of_bool(true);
}

// Gives whether the session of another node has ended in time.
Task<Result<Datum>> await_remote_end(SessionServices* services, NodeId node, int32_t pid,
                                     int64_t millis) {
  constexpr auto kPause = std::chrono::milliseconds(20);
  runtime::Executor& executor = *services->node.client.env().executor;
  const runtime::Instant began = executor.now();
  const ActivityRequest request{.sessions = true, .waits_for_all = true};
  for (;;) {
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, kPause, services->session.cancel));
    const Activity found = co_await services->node.server->activity()->gather(
        executor, request, services->session.cancel);
    CO_RETURN_IF_ERROR(services->session.cancel.status());
    const bool ended = std::ranges::count(found.left_out, node) == 0 &&
                       std::ranges::count(found.sessions, pid, &SessionRow::pid) == 0;
    if (ended || (executor.now() - began) / std::chrono::milliseconds(1) >= millis)
      co_return Datum::of_bool(ended);
  }
}

// A session on another reactor hears of its end later. The caller waits for that, so that a client
// which goes on to use the terminated connection finds it broken, as in PostgreSQL.
template <bool kTerminates>
Result<Datum> stop_backend(SessionServices& services, Args args) {
  constexpr int64_t kDeliveryMillisMax = 1000;
  const int64_t pid = args[0].as_int(), timeout = args.size() > 1 ? args[1].as_int() : 0;
  if (timeout < 0)
    return invalid_argument("\"timeout\" must not be negative", sqlstate::kNumericValueOutOfRange);
  const std::optional<SessionDirectory::Entry> listed = services.node.directory.find(pid);
  if (!listed) {
    ASSIGN_OR_RETURN(const Datum sent, stop_remote_backend(services, pid, kTerminates));
    if (!sent.as_bool() || timeout == 0) return sent;
    ASSIGN_OR_RETURN(const SessionRow* other, find_session(services, pid));
    return services.session.await(
        await_remote_end(&services, NodeId(other->node_id), other->pid, timeout));
  }
  RETURN_IF_ERROR(may_signal(services.session, listed->role, kTerminates));
  const bool waits =
      kTerminates && (timeout > 0 || session_on_this_reactor(services, listed->pid) == nullptr);
  const bool stopped = stop_local_backend(services, listed->pid, kTerminates);
  if (!stopped || !waits) return Datum::of_bool(stopped);
  return services.session.await(await_end(&services, static_cast<int32_t>(pid),
                                          timeout > 0 ? timeout : kDeliveryMillisMax, timeout > 0));
}

// (userid, dbid, queryid)
Result<Datum> reset_statements(SessionServices& services, Args args) {
  if (!services.session.rights().superuser())
    return denied("permission denied for function pg_stat_statements_reset");
  const auto given = [args](size_t i) { return i < args.size() ? args[i].as_int() : 0; };
  ActivityRequest request;
  request.reset = true;
  request.reset_key.role = static_cast<Oid>(given(0));
  request.reset_key.database = static_cast<Oid>(given(1));
  request.reset_key.query_id = static_cast<uint64_t>(given(2));
  return services.session.await(ask_cluster(&services, request));
}

constexpr FunctionInfo kOtherSessionFunctions[] = {
    waiting_function<blocking_pids>(2561, "pg_blocking_pids", oid::kInt4Array, {oid::kInt4}),
    waiting_function<is_blocked_by>(3378, "pg_isolation_test_session_is_blocked", oid::kBool,
                                    {oid::kInt4, oid::kInt4Array}),
    waiting_function<stop_backend<false>>(2171, "pg_cancel_backend", oid::kBool, {oid::kInt4}),
    waiting_function<stop_backend<true>>(2096, "pg_terminate_backend", oid::kBool,
                                         {oid::kInt4, oid::kInt8}, {.defaults = 1}),
    waiting_function<reset_statements>(13790, "pg_stat_statements_reset", oid::kVoid,
                                       {oid::kOid, oid::kOid, oid::kInt8}, {.defaults = 3}),
};

}  // namespace

Task<std::vector<SessionRow>> sessions_in(SessionServices* services, std::string database) {
  const ActivityRequest request{.sessions = true};
  const ActivityPtr found = co_await gather_activity(services, request);
  std::vector<SessionRow> out;
  for (const SessionRow& other : found->sessions)
    if (other.database == database && other.pid != services->backend_pid()) out.push_back(other);
  co_return out;
}

Task<Status> terminate_sessions_in(SessionServices* services, std::string database) {
  const std::vector<SessionRow> others = co_await sessions_in(services, database);
  for (const SessionRow& other : others)
    CO_RETURN_IF_ERROR(may_signal(services->session, other.role, true));
  for (const SessionRow& other : others) {
    if (other.node_id == services->node.catalog.node().value)
      stop_local_backend(*services, other.pid, true);
    else
      services->node.server->activity()->signal(NodeId(other.node_id),
                                                {other.pid, other.role, true});
  }
  co_return Status();
}

std::span<const FunctionInfo> other_session_functions() { return kOtherSessionFunctions; }

}  // namespace quorate::sql
