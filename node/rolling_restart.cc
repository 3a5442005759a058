#include "node/rolling_restart.h"

#include <algorithm>

#include "node/range_statuses.h"
#include "range/cluster/paths.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

using range::Shutdown;

constexpr runtime::Duration kCatchUpLook = std::chrono::milliseconds(20);
// A replica that needs longer than this for its backlog has a new one by then.
constexpr runtime::Duration kCatchUpRound = std::chrono::seconds(1);
// For gossip to reach a node that decides to go at the same moment, and to come back.
constexpr runtime::Duration kGoingNotice = std::chrono::milliseconds(250);
constexpr runtime::Duration kAnswerPatience = std::chrono::seconds(1);

// Nothing if no range has answered with a majority: then this node is the one that is cut off.
std::optional<std::map<RangeId, LogIndex>> commits_to_reach(
    const std::vector<range::RangeStatus>& replicas, NodeId self) {
  std::map<RangeId, size_t> answers;
  for (const range::RangeStatus& replica : replicas) ++answers[replica.descriptor.id];
  std::map<RangeId, LogIndex> commits;
  bool has_majority = false;
  for (const range::RangeStatus& newest : newest_of_each(replicas)) {
    has_majority |= 2 * answers[newest.descriptor.id] > newest.descriptor.voters();
    const range::ReplicaDescriptor* own = newest.descriptor.find(StoreId(self.value));
    if (own != nullptr && own->votes()) commits[newest.descriptor.id] = newest.commit;
  }
  return has_majority ? std::optional(std::move(commits)) : std::nullopt;
}

// The other nodes that answer now. Gossip takes seconds to tell that one has failed.
runtime::Task<std::vector<NodeId>> answering_nodes(KvNode* node, runtime::Instant deadline) {
  const range::Cluster& cluster = node->cluster();
  deadline = std::min(deadline, node->env().executor->now() + kAnswerPatience);
  std::vector<NodeId> asked, answering;
  std::vector<runtime::Task<Result<Bytes>>> calls;
  for (const auto& [id, info] : cluster.nodes()) {
    if (id == node->id() || !cluster.is_up(id)) continue;
    asked.push_back(id);
    calls.push_back(
        node->rpc().call(cluster.peer(id), range::Method::kPeerProbe, Bytes(), deadline));
  }
  auto calling = runtime::when_all(*node->env().executor, std::move(calls));
  const std::vector<Result<Bytes>> answers = co_await calling;
  for (size_t i = 0; i < asked.size(); ++i) {
    if (answers[i].ok()) answering.push_back(asked[i]);
  }
  co_return answering;
}

// The nodes that can carry on without this one. Those that reach each other have the same value.
std::map<NodeId, NodeId> steady_islands(const range::Cluster& cluster,
                                        const std::vector<NodeId>& answering) {
  std::map<NodeId, range::LinkReport> links;
  for (const NodeId id : answering) {
    const range::NodeInfo& info = *cluster.find(id);
    if (!info.catching_up && info.shutdown != Shutdown::kGoing) links[id] = {info.missed};
  }
  std::map<NodeId, NodeId> islands;
  for (const auto& [id, report] : links) {
    if (islands.contains(id)) continue;
    for (const auto& [reached, path] : range::shortest_paths(links, id)) islands[reached] = id;
  }
  return islands;
}

// A range of three or more voters that has a quorum, but no steady one without this node.
RangeId range_in_need(KvNode& node, const std::vector<NodeId>& answering) {
  const std::map<NodeId, NodeId> islands = steady_islands(node.cluster(), answering);
  for (const auto& [range, replica] : node.store().replicas()) {
    const range::RangeDescriptor& d = replica->descriptor();
    std::map<NodeId, size_t> voters;  // of each island
    size_t most = 0;
    for (const range::ReplicaDescriptor& r : d.replicas) {
      const auto island = islands.find(r.node);
      if (r.votes() && island != islands.end()) most = std::max(most, ++voters[island->second]);
    }
    if (d.voters() >= 3 && node.cluster().has_quorum(d) && 2 * most <= d.voters()) return range;
  }
  return {};
}

// One that has exited a moment ago counts too.
bool all_nodes_stop(const range::Cluster& cluster) {
  return std::ranges::all_of(cluster.nodes(), [&](const auto& entry) {
    const auto& [id, info] = entry;
    if (id == cluster.self() || info.incarnation == 0 || cluster.displaced(id)) return true;
    return info.shutdown != Shutdown::kNone && cluster.alive(id);
  });
}

void announce(range::Cluster& cluster, Shutdown state) {
  if (std::exchange(cluster.mutable_self().shutdown, state) != state) cluster.gossip_now();
}

}  // namespace

runtime::Task<void> catch_up(KvNode* node, ClusterView* view) {
  runtime::Executor& executor = *node->env().executor;
  const auto is_reached = [node](const auto& commit) {
    const range::Replica* own = node->store().find(commit.first);
    return own != nullptr && own->started() && own->applied() >= commit.second;
  };
  std::optional<std::map<RangeId, LogIndex>> commits;
  do {
    const std::vector<range::RangeStatus> replicas = co_await view->statuses();
    commits = commits_to_reach(replicas, node->id());
    if (!commits) {
      (void)co_await runtime::sleep_for(executor, kCatchUpRound / 4);
      continue;
    }
    const runtime::Instant end = executor.now() + kCatchUpRound;
    std::erase_if(*commits, is_reached);
    while (!commits->empty() && executor.now() < end) {
      (void)co_await runtime::sleep_for(executor, kCatchUpLook);
      std::erase_if(*commits, is_reached);
    }
  } while (!commits || !commits->empty());
  node->cluster().mutable_self().catching_up = false;
  node->cluster().gossip_now();
}

// A node says that it goes before it looks for the last time. So of two that decide at once, at
// least one sees the other, steps back, and tries again after a pause of its own.
runtime::Task<bool> wait_until_dispensable(KvNode* node, runtime::Instant deadline) {
  runtime::Env& env = node->env();
  range::Cluster& cluster = node->cluster();
  Shutdown& state = cluster.mutable_self().shutdown;
  for (RangeId told; env.executor->now() < deadline && !all_nodes_stop(cluster);) {
    if (state == Shutdown::kNone) announce(cluster, Shutdown::kWaiting);
    const std::vector<NodeId> answering = co_await answering_nodes(node, deadline);
    const RangeId range = range_in_need(*node, answering);
    if (!range && state == Shutdown::kGoing) co_return false;
    announce(cluster, range ? Shutdown::kWaiting : Shutdown::kGoing);
    if (range && std::exchange(told, range) != range)
      env.log.warning(
          "drain: range {} would lose its quorum; waiting for another node (signal again to stop "
          "now)",
          range.value);
    const runtime::Duration pause =
        range ? runtime::Duration(env.random->between(0, kGoingNotice.count())) : kGoingNotice;
    (void)co_await runtime::sleep_for(*env.executor, pause);
  }
  announce(cluster, Shutdown::kGoing);
  co_return all_nodes_stop(cluster);
}

}  // namespace quorate::node
