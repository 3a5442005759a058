#include "node/activity_service.h"

#include <algorithm>

#include "base/proto.h"
#include "node/live_call.h"
#include "node/possible_users.h"
#include "range/wire/rpc_methods.h"
#include "runtime/contain.h"
#include "sql/statistics/store.h"
#include "values/types/time/date_time.h"

namespace quorate::node {

using runtime::Task;

namespace {

constexpr runtime::Duration kActivityPatience = std::chrono::seconds(1);
// Of one node's answer.
constexpr size_t kLocksShownMax = 10'000, kPastWaitsShownMax = 500, kStatementsShownMax = 4000,
                 kSlowShownMax = 200;

// Keeps the `count` rows of the highest rank, in their order.
template <class Row, class Rank>
void keep_highest(std::vector<Row>& rows, size_t count, Rank Row::* rank) {
  if (rows.size() <= count) return;
  std::set<std::pair<int64_t, size_t>> highest;
  for (size_t i = 0; i < rows.size(); ++i) {
    highest.emplace(static_cast<int64_t>(rows[i].*rank), i);
    if (highest.size() > count) highest.erase(highest.begin());
  }
  std::vector<Row> kept;
  for (size_t i = 0; i < rows.size(); ++i)
    if (highest.contains({static_cast<int64_t>(rows[i].*rank), i}))
      kept.push_back(std::move(rows[i]));
  rows = std::move(kept);
}

uint32_t salted_row_number(uint64_t salt, BytesView key) {
  uint64_t h = salt;
  for (char c : key) {
    h = (h ^ static_cast<uint8_t>(c)) * 0xbf58476d1ce4e5b9;
    h = (h ^ (h >> 29) ^ salt) * 0x94d049bb133111eb;
  }
  return static_cast<uint32_t>(h >> 32);
}

sql::UsageRow log_usage(const Metrics& metrics) {
  sql::UsageRow row;
  for (const Metrics::Sample& sample : metrics.samples()) {
    if (sample.name == "quorate_log_bytes_total") row[sql::Use::kLogBytes] = sample.value;
    if (sample.name == "quorate_log_syncs_total") row[sql::Use::kLogSyncs] = sample.value;
  }
  return row;
}

int64_t whole_micros(runtime::Duration d) {
  return std::chrono::duration_cast<std::chrono::microseconds>(d).count();
}

}  // namespace

ActivityService::ActivityService(KvNode& node, sql::NodeServices& services)
    : node_(node),
      services_(services),
      executor_(*node.env().executor),
      inbox_(executor_),
      scope_(executor_) {
  node.rpc().handle(range::Method::kActivity,
                    [this](runtime::PeerId, Bytes r) { return on_gather(std::move(r)); });
  node.rpc().handle(range::Method::kSignal,
                    [this](runtime::PeerId, Bytes r) { return on_signal(std::move(r)); });
}

Task<sql::Activity> ActivityService::gather(runtime::Executor& from, sql::ActivityRequest request,
                                            runtime::CancelToken token) {
  if (&from == &executor_) return of_cluster(std::move(request), std::move(token));
  return inbox_.call(from, std::move(token), [this, request](runtime::CancelToken t) {
    return of_cluster(request, std::move(t));
  });
}

Task<std::vector<NodeId>> ActivityService::possible_users(runtime::Executor& from,
                                                          std::string database,
                                                          std::vector<NodeId> except,
                                                          runtime::CancelToken token) {
  auto work = [node = &node_, database, except](runtime::CancelToken t) {
    return find_possible_users(node, database, except, std::move(t));
  };
  if (&from == &executor_) return work(std::move(token));
  return inbox_.call(from, std::move(token), std::move(work));
}

Task<sql::Activity> ActivityService::of_cluster(sql::ActivityRequest request,
                                                runtime::CancelToken token) {
  std::vector<Task<sql::Activity>> asks;
  for (const auto& [id, info] : node_.cluster().nodes()) {
    if (id == node_.id())
      asks.push_back(of_this_node(request));
    else if (info.incarnation != 0 && !node_.cluster().displaced(id))
      asks.push_back(of_peer(id, proto::encode(request), request.waits_for_all, token));
  }
  std::vector<sql::Activity> answers = co_await runtime::when_all(executor_, std::move(asks));
  sql::Activity all;
  for (sql::Activity& answer : answers) all.merge(std::move(answer));
  co_return std::move(all);
}

Task<sql::Activity> ActivityService::of_peer(NodeId id, Bytes request, bool waits,
                                             runtime::CancelToken token) {
  sql::Activity none;
  none.left_out.push_back(id);
  std::optional<Bytes> answer;
  if (waits) {
    auto call = call_while_live(&node_, id, range::Method::kActivity, std::move(request), token);
    Result<std::optional<Bytes>> got = co_await call;
    none.failure = got.status();
    if (got.ok()) answer = std::move(*got);
  } else if (node_.cluster().alive(id)) {
    auto call = node_.rpc().call(node_.cluster().peer(id), range::Method::kActivity,
                                 std::move(request), executor_.now() + kActivityPatience, token);
    Result<Bytes> got = co_await call;
    if (got.ok()) answer = std::move(*got);
  }
  if (!answer) co_return std::move(none);
  sql::Activity out;
  none.failure = proto::decode(*answer, out);
  if (!none.failure.ok()) co_return std::move(none);
  co_return std::move(out);
}

Task<sql::Activity> ActivityService::of_this_node(sql::ActivityRequest request) {
  if (request.settings_at != 0)
    services_.defaults->learn(Timestamp(request.settings_at), request.settings);
  sql::Activity out = answer_among(services_, request);
  if (request.usage_of != 0) sql::merge_usage(&out.usage, {log_usage(*node_.env().metrics)});
  if (reactors_ != nullptr) {
    std::vector<sql::Activity> parts = co_await reactors_->statements(request);
    for (sql::Activity& part : parts) out.merge(std::move(part));
    if (request.sessions) out.sessions = co_await reactors_->sessions();
  } else if (request.sessions) {
    for (const sql::SessionHandle* s : services_.sessions) out.sessions.push_back(s->activity());
  }
  if (request.sessions) add_locks(request, &out);
  keep_highest(out.statements, kStatementsShownMax, &sql::StatementRow::total_micros);
  keep_highest(out.writers, kStatementsShownMax, &sql::WriterRow::began);
  keep_highest(out.slow, kSlowShownMax, &sql::SlowStatementRow::began);
  co_return std::move(out);
}

void ActivityService::add_locks(const sql::ActivityRequest& request, sql::Activity* out) {
  if (row_salt_ == 0) node_.env().entropy(reinterpret_cast<char*>(&row_salt_), sizeof row_salt_);
  const runtime::Instant now = executor_.now();
  const int64_t wall = node_.clock().adopted_wall_micros() - sql::kEpochMicros;
  std::vector<sql::RowLockRow> past;
  for (const auto& [id, replica] : node_.store().replicas()) {
    const auto leaseholder = replica->leaseholder();
    if (leaseholder == nullptr) continue;
    const range::LockQuery query{.held_max = request.locks ? kLocksShownMax - out->locks.size() : 0,
                                 .waits_max = kLocksShownMax - out->waits.size(),
                                 .past = request.past_waits};
    for (const range::LockUse& use : leaseholder->lock_uses(query)) {
      const bool held = !use.blocker;
      auto& list = held ? out->locks : use.waiting ? out->waits : past;
      list.push_back({.range_id = id.value,
                      .key = use.key,
                      .row_number = salted_row_number(row_salt_, use.key),
                      .mode = static_cast<uint32_t>(use.mode),
                      .txn = use.txn,
                      .blocker = use.blocker,
                      .node_id = use.node.value,
                      .blocker_node_id = use.blocker_node.value,
                      .since = held ? 0 : wall - whole_micros(now - use.since),
                      .micros = static_cast<uint64_t>(whole_micros(use.waited)),
                      .waiting = use.waiting});
    }
  }
  keep_highest(past, kPastWaitsShownMax, &sql::RowLockRow::since);
  out->waits.insert(out->waits.end(), past.begin(), past.end());
}

Task<Result<Bytes>> ActivityService::on_gather(Bytes request) {
  sql::ActivityRequest wanted;
  CO_RETURN_IF_ERROR(proto::decode(request, wanted));
  // The sender waits, so that its client finds the new statistics on every node. After a failure
  // they come with the next poll.
  if (wanted.usage_reset && wanted.usage_reset->analyzed) {
    Task<Status> reading = runtime::contained(
        &node_.env(), "reading statistics",
        sql::statistics_store::refresh(&services_.client, services_.table_statistics.get()));
    (void)co_await reading;
  }
  sql::Activity answer = co_await of_this_node(std::move(wanted));
  co_return proto::encode(answer);
}

void ActivityService::signal(NodeId node, sql::SessionSignal signal) {
  if (!signals_due_.lock()->insert(signal).second) return;
  executor_.post([this, node, signal] { scope_.spawn(send_signal(node, signal)); });
}

Task<void> ActivityService::send_signal(NodeId id, sql::SessionSignal signal) {
  auto call = node_.rpc().call(node_.cluster().peer(id), range::Method::kSignal,
                               proto::encode(signal), executor_.now() + kActivityPatience);
  const Result<Bytes> answer = co_await call;
  if (!answer.ok())
    node_.env().log.warning("session {}: n{} did not confirm a signal: {}", signal.pid, id.value,
                            answer.status().message());
  signals_due_.lock()->erase(signal);
}

void ActivityService::stop_elsewhere(int32_t pid, bool terminates) {
  if (reactors_ != nullptr) reactors_->stop_soon(pid, terminates);
}

Task<void> ActivityService::terminate_all_here() {
  const sql::ActivityRequest request{.sessions = true};
  const sql::Activity found = co_await of_this_node(request);
  for (const sql::SessionRow& session : found.sessions)
    if (!stop_among(services_, session.pid, true)) stop_elsewhere(session.pid, true);
}

Task<Result<Bytes>> ActivityService::on_signal(Bytes request) {
  sql::SessionSignal wanted;
  CO_RETURN_IF_ERROR(proto::decode(request, wanted));
  const auto listed = services_.directory.find(wanted.pid);
  if (!listed || listed->role != wanted.role) co_return Bytes();
  if (!stop_among(services_, wanted.pid, wanted.terminates))
    stop_elsewhere(wanted.pid, wanted.terminates);
  co_return Bytes();
}

}  // namespace quorate::node
