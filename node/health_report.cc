#include "node/health_report.h"

#include "range/store/replica_round.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

constexpr runtime::Duration kHealthInterval = std::chrono::milliseconds(500);
constexpr size_t kRangesAnUpdate = 1000, kRangesAQuietUpdate = 100;

}  // namespace

class HealthReport {
 public:
  explicit HealthReport(KvNode& node) : node_(node) {}

  void update() {
    update_nodes();
    update_ranges();
    connections_.set(node_.clients ? node_.clients() : 0);
  }

 private:
  struct RangeCounts {
    uint64_t replicas = 0, leases = 0, degraded = 0, stuck = 0;
  };

  Counter& gauge(const char* name, const char* help) {
    return node_.env().metrics->counter(name, help);
  }
  bool is_up(NodeId id) { return node_.cluster().alive(id) && node_.cluster().reachable(id); }

  void update_nodes() {
    uint64_t known = 0, live = 0;
    for (const auto& [id, info] : node_.cluster().nodes()) {
      if (node_.cluster().displaced(id)) continue;
      const bool up = is_up(id);
      ++known;
      if (up) ++live;
      if (id == node_.id() || std::exchange(was_up_[id], up) == up) continue;
      if (up)
        node_.env().log.info("n{} at {} is up", id.value, info.address);
      else
        node_.env().log.warning("n{} at {} is down or cut off", id.value, info.address);
    }
    nodes_.set(known);
    live_nodes_.set(live);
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
      if (r.votes() && is_up(r.node)) ++voters;
    if (voters < (nodes_.value() >= 3 ? node_.voters_needed(replica.descriptor()) : 1))
      ++counts_.degraded;
  }

  void publish(const RangeCounts& counts) {
    std::erase_if(leaders_,
                  [this](const auto& l) { return node_.store().find(l.first) == nullptr; });
    if (counts.stuck > 0 && counts.stuck != without_quorum_.value())
      node_.env().log.warning("{} of this node's {} ranges have no quorum: {} of {} nodes are up",
                              counts.stuck, counts.replicas, live_nodes_.value(), nodes_.value());
    if (counts.stuck == 0 && without_quorum_.value() > 0)
      node_.env().log.info("all of this node's ranges have a quorum again");
    replicas_.set(counts.replicas);
    leases_.set(counts.leases);
    under_replicated_.set(counts.degraded);
    without_quorum_.set(counts.stuck);
  }

  KvNode& node_;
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
  Counter& without_quorum_ =
      gauge("quorate_ranges_without_quorum", "Ranges with a replica here and no live majority");
  Counter& connections_ = gauge("quorate_clients", "Open client connections");
};

runtime::Task<void> report_health(KvNode* node) {
  HealthReport report(*node);
  for (;;) {
    const Status slept = co_await runtime::sleep_for(*node->env().executor, kHealthInterval);
    if (!slept.ok()) co_return;
    report.update();
  }
}

}  // namespace quorate::node
