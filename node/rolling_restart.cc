#include "node/rolling_restart.h"

#include <algorithm>

#include "node/range_statuses.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

using range::Shutdown;

constexpr runtime::Duration kCatchUpLook = std::chrono::milliseconds(20);
// A replica that needs longer than this for its backlog has a new one by then.
constexpr runtime::Duration kCatchUpRound = std::chrono::seconds(1);
// For gossip to reach a node that decides to go at the same moment, and to come back.
constexpr runtime::Duration kGoingNotice = std::chrono::milliseconds(250);

std::map<RangeId, LogIndex> commits_to_reach(const std::vector<range::RangeStatus>& replicas,
                                             NodeId self) {
  std::map<RangeId, LogIndex> commits;
  for (const range::RangeStatus& newest : newest_of_each(replicas)) {
    const range::ReplicaDescriptor* own = newest.descriptor.find(StoreId(self.value));
    if (own != nullptr && own->votes()) commits[newest.descriptor.id] = newest.commit;
  }
  return commits;
}

bool is_up(const range::Cluster& cluster, NodeId id) {
  return cluster.alive(id) && cluster.reachable(id);
}

// A range of three or more voters that has a quorum, but no steady one without this node.
RangeId range_in_need(KvNode& node) {
  const range::Cluster& cluster = node.cluster();
  const auto is_steady = [&](const range::ReplicaDescriptor& r) {
    if (!r.votes() || r.node == node.id() || !is_up(cluster, r.node)) return false;
    const range::NodeInfo& info = *cluster.find(r.node);
    return !info.catching_up && info.shutdown != Shutdown::kGoing;
  };
  for (const auto& [range, replica] : node.store().replicas()) {
    const range::RangeDescriptor& d = replica->descriptor();
    const auto steady = static_cast<size_t>(std::ranges::count_if(d.replicas, is_steady));
    if (d.voters() >= 3 && cluster.has_quorum(d) && 2 * steady <= d.voters()) return range;
  }
  return {};
}

bool all_nodes_stop(const range::Cluster& cluster) {
  return std::ranges::all_of(cluster.nodes(), [&](const auto& entry) {
    const auto& [id, info] = entry;
    if (id == cluster.self() || info.incarnation == 0 || cluster.displaced(id)) return true;
    return info.shutdown != Shutdown::kNone && is_up(cluster, id);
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
  std::map<RangeId, LogIndex> commits;
  do {
    const std::vector<range::RangeStatus> replicas = co_await view->statuses();
    commits = commits_to_reach(replicas, node->id());
    const runtime::Instant end = executor.now() + kCatchUpRound;
    std::erase_if(commits, is_reached);
    while (!commits.empty() && executor.now() < end) {
      (void)co_await runtime::sleep_for(executor, kCatchUpLook);
      std::erase_if(commits, is_reached);
    }
  } while (!commits.empty());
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
    const RangeId range = range_in_need(*node);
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
