#include "node/possible_users.h"

#include "base/proto.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"
#include "sql/system/activity.h"

namespace quorate::node {

using runtime::Task;

namespace {

constexpr runtime::Duration kUsersPatience = std::chrono::seconds(1);
// A machine that is lost looks like one that is cut off, and must not stand in the way for ever.
constexpr runtime::Duration kUsersSilenceMax = std::chrono::minutes(1);

Task<void> cancel_dial_later(runtime::Executor* executor, runtime::CancelSource* dial) {
  const Status slept = co_await runtime::sleep_for(*executor, kUsersPatience);
  if (slept.ok()) dial->cancel(unavailable("no answer"));
}

// A process that is only stalled still has its port, and its kernel accepts the connection.
Task<bool> has_exited(KvNode* node, NodeId id, std::string address) {
  runtime::CancelSource dial;
  runtime::TaskScope timer(*node->env().executor);
  timer.spawn(cancel_dial_later(node->env().executor, &dial));
  auto dialling = node->env().network->connect_stream(std::move(address), dial.token());
  const auto stream = co_await dialling;
  if (stream.ok()) co_return false;
  // Its machine may have been switched off after it has stopped.
  const range::NodeInfo* const last = node->cluster().find(id);
  if (last != nullptr && last->draining) co_return true;
  co_return stream.status().message().find("onnection refused") != std::string::npos;
}

Task<bool> may_use(KvNode* node, NodeId id, std::string address, std::string database,
                   runtime::CancelToken token) {
  const sql::ActivityRequest request{.sessions = true};
  auto call =
      node->rpc().call(node->env().network->peer(address), range::Method::kActivity,
                       proto::encode(request), node->env().executor->now() + kUsersPatience, token);
  const Result<Bytes> answer = co_await call;
  if (sql::Activity found; answer.ok() && proto::decode(*answer, found).ok())
    co_return std::ranges::count(found.sessions, database, &sql::SessionRow::database) > 0;
  // It is starting, and has no session yet.
  if (answer.status().message().starts_with("unknown request type")) co_return false;
  if (token.cancelled()) co_return true;
  const bool exited = co_await has_exited(node, id, address);
  co_return !exited;
}

}  // namespace

Task<std::vector<NodeId>> find_possible_users(KvNode* node, std::string database,
                                              std::vector<NodeId> except,
                                              runtime::CancelToken token) {
  const range::Cluster& cluster = node->cluster();
  std::map<NodeId, std::string> members;
  for (const range::Identity::Home& home : cluster.identity().homes)
    members[home.node] = home.address;
  for (const auto& [id, info] : cluster.nodes())
    if (info.incarnation != 0) members[id] = info.address;
  std::vector<NodeId> asked;
  std::vector<Task<bool>> asks;
  for (const auto& [id, address] : members) {
    if (id == node->id() || std::ranges::count(except, id) > 0 || cluster.displaced(id) ||
        cluster.silence(id) >= kUsersSilenceMax)
      continue;
    asked.push_back(id);
    asks.push_back(may_use(node, id, address, database, token));
  }
  const std::vector<bool> uses = co_await runtime::when_all(*node->env().executor, std::move(asks));
  std::vector<NodeId> out;
  for (size_t i = 0; i < asked.size(); ++i)
    if (uses[i]) out.push_back(asked[i]);
  co_return out;
}

}  // namespace quorate::node
