// What a session learns of the cluster's other sessions, and how it signals those of other nodes.
//
// A function cannot wait in every part of a query. So the functions here use what the statement
// has last read from pg_stat_activity or pg_locks, and ask the cluster only if it has read neither.
#include <algorithm>

#include "runtime/sync.h"
#include "sql/services/advisory/lock_store.h"
#include "sql/session/session_functions.h"
#include "sql/system/rows.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kBlockersPatience = std::chrono::seconds(1);

Task<void> cancel_after(runtime::Executor* executor, runtime::Duration patience,
                        runtime::CancelToken sooner, runtime::CancelSource* source) {
  const Status slept = co_await runtime::sleep_for(*executor, patience, sooner);
  source->cancel(slept.ok() ? unavailable("their range did not answer in time") : slept);
}

void add_blocker(SessionRow* waiter, int32_t pid) {
  if (pid != waiter->pid && std::ranges::count(waiter->blocked_by, pid) == 0)
    waiter->blocked_by.push_back(pid);
}

void add_row_blockers(Activity* activity) {
  std::map<TxnId, SessionRow*> by_txn;
  for (SessionRow& s : activity->sessions) by_txn[s.txn] = &s;
  for (const RowLockRow& wait : activity->waits) {
    SessionRow* waiter = by_txn[wait.txn];
    if (!wait.waiting || waiter == nullptr || waiter->state != "active") continue;
    waiter->wait_event_type = wait_event::kRowLock.type;
    waiter->wait_event = wait_event::kRowLock.name;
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

Task<Result<advisory::Queues>> SessionWorld::advisory_queues(runtime::Duration patience) const {
  runtime::Executor* executor = node_.client.env().executor;
  runtime::CancelSource limit;
  runtime::TaskScope timer(*executor);
  timer.spawn(cancel_after(executor, patience, cancel, &limit));
  const runtime::CancelToken token = limit.token();
  co_return co_await advisory::read_queues(&node_.client, token);
}

Task<ActivityPtr> SessionWorld::activity(ActivityRequest request) {
  const auto found = std::make_shared<Activity>();
  if (node_.cluster_activity != nullptr)
    *found = co_await node_.cluster_activity->gather(*node_.client.env().executor, request);
  if (!request.sessions) co_return found;
  add_row_blockers(found.get());
  if (std::ranges::count(found->sessions, wait_event::kAdvisoryLock.name,
                         &SessionRow::wait_event)) {
    const Result<advisory::Queues> queues = co_await advisory_queues(kBlockersPatience);
    if (queues.ok()) add_advisory_blockers(*queues, found.get());
  }
  seen_activity = found;
  co_return found;
}

Result<const SessionRow*> SessionWorld::find_session(int64_t other) {
  if (seen_activity == nullptr) {
    activity_wanted_ = true;
    return Status(StatusCode::kUnavailable, sqlstate::kFeatureNotSupported,
                  "a function on other sessions is not supported yet in this part of a query")
        .with_hint("Call it in a select list, or on the rows of pg_stat_activity.");
  }
  const auto found = std::ranges::find(seen_activity->sessions, other, &SessionRow::pid);
  return found == seen_activity->sessions.end() ? nullptr : &*found;
}

Result<Datum> SessionWorld::blocking_pids(int64_t other) {
  ASSIGN_OR_RETURN(const SessionRow* session, find_session(other));
  return system::number_array(oid::kInt4,
                              session != nullptr ? session->blocked_by : std::vector<int32_t>());
}

Result<Datum> SessionWorld::stop_remote_backend(int64_t other, bool terminates) {
  // A session of this node that has ended.
  if (other / kPidsPerNode == pid / kPidsPerNode && seen_activity == nullptr)
    return Datum::of_bool(false);
  ASSIGN_OR_RETURN(const SessionRow* session, find_session(other));
  if (session == nullptr || session->node_id == node_.catalog.node().value)
    return Datum::of_bool(false);
  RETURN_IF_ERROR(may_signal(session->role, terminates));
  node_.cluster_activity->signal(NodeId(session->node_id),
                                 {session->pid, session->role, terminates});
  return Datum::of_bool(true);
}

// pg_stat_statements_reset(userid, dbid, queryid)
Task<Result<Datum>> SessionWorld::reset_statements(AwaitedCalls::Call call) {
  if (!rights().superuser())
    co_return denied("permission denied for function pg_stat_statements_reset");
  call.args.resize(3);
  ActivityRequest request;
  request.reset = true;
  request.reset_key.role = static_cast<Oid>(call.args[0]);
  request.reset_key.database = static_cast<Oid>(call.args[1]);
  request.reset_key.query_id = static_cast<uint64_t>(call.args[2]);
  co_await activity(request);
  co_return Datum::of_bytes("");
}

}  // namespace quorate::sql
