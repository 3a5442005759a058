#include "node/health_report.h"

#include "node/peer_probes.h"
#include "range/store/replica_round.h"
#include "range/upkeep/directory.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

constexpr runtime::Duration kHealthInterval = std::chrono::milliseconds(500);
constexpr size_t kRangesAnUpdate = 1000, kRangesAQuietUpdate = 100;
// Between two reads of the directory: while a node is down, and otherwise.
constexpr runtime::Duration kLostRangesInterval = std::chrono::seconds(3);
constexpr runtime::Duration kQuietLostRangesInterval = std::chrono::minutes(1);

}  // namespace

class HealthReport {
 public:
  explicit HealthReport(KvNode& node) : node_(node) {}

  runtime::Task<void> run() {
    const runtime::Instant began = executor_.now();
    for (;;) {
      const Status slept = co_await runtime::sleep_for(executor_, kHealthInterval);
      if (!slept.ok()) co_return;
      uptime_.set((executor_.now() - began) / std::chrono::seconds(1));
      update_nodes();
      update_ranges();
      update_self();
    }
  }

  // No node has a replica of such a range to count, so the directory's leaseholder counts them.
  runtime::Task<void> count_lost_ranges() {
    for (runtime::Instant next_quiet_look;;) {
      const Status slept = co_await runtime::sleep_for(executor_, kLostRangesInterval);
      if (!slept.ok()) co_return;
      const range::Replica* directory = node_.store().find(RangeId(1));
      if (directory == nullptr || directory->leaseholder() == nullptr) {
        lost_ = 0;
        continue;
      }
      const bool quiet = lost_ == 0 && live_nodes_.value() == nodes_.value();
      if (quiet && executor_.now() < next_quiet_look) continue;
      const auto ranges = co_await range::read_directory(&node_.system());
      if (!ranges.ok()) continue;
      next_quiet_look = executor_.now() + kQuietLostRangesInterval;
      const auto is_lost = [this](const range::RangeDescriptor& d) {
        return std::ranges::none_of(
            d.replicas, [this](const auto& r) { return node_.cluster().is_up(r.node); });
      };
      const auto lost = static_cast<uint64_t>(std::ranges::count_if(*ranges, is_lost));
      if (std::exchange(lost_, lost) != lost && lost > 0)
        node_.env().log.warning("{} ranges have no replica on a live node, such as r{}", lost,
                                std::ranges::find_if(*ranges, is_lost)->id.value);
    }
  }

 private:
  struct RangeCounts {
    uint64_t replicas = 0, leases = 0, degraded = 0, stuck = 0;
  };

  Counter& gauge(const char* name, const char* help) {
    return node_.env().metrics->counter(name, help);
  }

  void update_nodes() {
    uint64_t known = 0, live = 0;
    for (const auto& [id, info] : node_.cluster().nodes()) {
      if (node_.cluster().displaced(id)) continue;
      const bool up = node_.cluster().is_up(id);
      ++known;
      if (up) ++live;
      if (id == node_.id() || std::exchange(was_up_[id], up) == up) continue;
      if (up)
        node_.env().log.info("n{} at {} is up", id.value, info.address);
      else
        node_.env().log.warning("n{} at {} is down or cut off", id.value, info.address);
    }
    // Gossip has no record of a node that was down while all others restarted.
    for (const range::Identity::Home& home : node_.cluster().identity().homes)
      known += node_.cluster().find(home.node) == nullptr && !node_.cluster().displaced(home.node);
    nodes_.set(known);
    live_nodes_.set(live);
  }

  void update_self() {
    connections_.set(node_.clients ? node_.clients() : 0);
    draining_.set(!node_.cluster().mutable_self().takes_leases());
    damaged_.set(node_.store().damaged_replicas().size() + node_.store().kept_damaged().size());
    cluster_version_.set(version_number(node_.cluster().version().gate().version()));
  }

  void update_ranges() {
    const bool quiet = node_.store().replicas().size() > kRangesAnUpdate &&
                       live_nodes_.value() == nodes_.value() &&
                       replicas_.value() == node_.store().replicas().size() &&
                       under_replicated_.value() + without_quorum_.value() == 0;
    const range::ReplicaRound::Piece piece =
        round_.next(node_.store(), quiet ? kRangesAQuietUpdate : kRangesAnUpdate);
    for (RangeId id : piece.ranges) count(*node_.store().find(id));
    if (piece.ends_round) publish(std::exchange(counts_, RangeCounts()));
  }

  void count(const range::Replica& replica) {
    if (!replica.started() || replica.descriptor().replicas.empty()) return;
    ++counts_.replicas;
    if (!node_.cluster().has_quorum(replica.descriptor(), NodeId())) ++counts_.stuck;
    const RangeId id = replica.range();
    const NodeId leader = replica.leader_node();
    if (leader && std::exchange(leaders_[id], leader) != leader && leader != node_.id())
      node_.env().log.info("r{}: n{} leads in term {}", id.value, leader.value,
                           replica.group().core().term().value);
    if (replica.leaseholder() == nullptr) return;
    ++counts_.leases;
    uint64_t voters = 0;
    for (const range::ReplicaDescriptor& r : replica.descriptor().replicas)
      if (r.votes() && node_.cluster().is_up(r.node)) ++voters;
    if (voters < (nodes_.value() >= 3 ? node_.voters_needed(replica.descriptor()) : 1))
      ++counts_.degraded;
  }

  void publish(const RangeCounts& counts) {
    std::erase_if(leaders_,
                  [this](const auto& l) { return node_.store().find(l.first) == nullptr; });
    if (counts.stuck > 0 && counts.stuck != stuck_)
      node_.env().log.warning("{} of this node's {} ranges have no quorum: {} of {} nodes are up",
                              counts.stuck, counts.replicas, live_nodes_.value(), nodes_.value());
    if (counts.stuck == 0 && stuck_ > 0)
      node_.env().log.info("all of this node's ranges have a quorum again");
    replicas_.set(counts.replicas);
    leases_.set(counts.leases);
    under_replicated_.set(counts.degraded);
    stuck_ = counts.stuck;
    without_quorum_.set(stuck_ + lost_);
  }

  KvNode& node_;
  runtime::Executor& executor_ = *node_.env().executor;
  uint64_t stuck_ = 0, lost_ = 0;  // ranges without a quorum: with a replica here, and with none
  std::map<NodeId, bool> was_up_;
  std::map<RangeId, NodeId> leaders_;
  range::ReplicaRound round_;
  RangeCounts counts_;  // of the round so far
  Counter& nodes_ = gauge("quorate_nodes", "Nodes of the cluster that this node knows");
  Counter& live_nodes_ =
      gauge("quorate_nodes_live", "Nodes that this node can reach, including itself");
  Counter& replicas_ = gauge("quorate_replicas", "Ranges with a replica on this node");
  Counter& leases_ = gauge("quorate_leases", "Ranges whose lease this node holds");
  Counter& under_replicated_ =
      gauge("quorate_ranges_under_replicated",
            "Ranges whose lease this node holds and that have too few live replicas");
  Counter& without_quorum_ = gauge("quorate_ranges_without_quorum",
                                   "Ranges with a replica here and no live majority; the "
                                   "leaseholder of range 1 adds those that have no live replica");
  Counter& damaged_ = gauge("quorate_replicas_damaged",
                            "Replicas on this node that are damaged and wait to be replaced");
  Counter& draining_ = gauge("quorate_draining",
                             "1 if this node takes no leases because it was drained, is stopping, "
                             "stalls or has a wrong clock");
  Counter& uptime_ = gauge("quorate_uptime_seconds", "Time since this node opened its store");
  Counter& cluster_version_ = gauge("quorate_cluster_version", "The active cluster version");
  Counter& connections_ = gauge("quorate_clients", "Open client connections");
};

runtime::Task<void> report_health(KvNode* node) {
  HealthReport report(*node);
  runtime::TaskScope scope(*node->env().executor);
  scope.spawn(report.count_lost_ranges());
  scope.spawn(probe_peers(node));
  co_await report.run();
}

}  // namespace quorate::node
