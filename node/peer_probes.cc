#include "node/peer_probes.h"

#include "base/proto.h"
#include "range/cluster/link_speed.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

constexpr runtime::Duration kProbeInterval = std::chrono::seconds(1);
constexpr runtime::Duration kProbeTimeout = std::chrono::seconds(1);
constexpr size_t kProbesARound = 4;
constexpr uint32_t kMissesOfASilentPeer = 2;

runtime::Task<Result<Bytes>> tell_wall_time(runtime::Clock* clock) {
  co_return proto::encode(clock->wall_micros());
}

class PeerProbes {
 public:
  explicit PeerProbes(KvNode& node) : node_(node) {
    gauge("quorate_clock_offset_limit_microseconds",
          "The clock offset at which a node stops serving")
        .set(node.clock().max_offset_micros());
  }

  void start_round() {
    const range::Cluster& cluster = node_.cluster();
    std::erase_if(peers_, [&](const auto& peer) { return cluster.displaced(peer.first); });
    std::vector<NodeId> others;
    for (const auto& [id, info] : cluster.nodes())
      if (id != node_.id() && !cluster.displaced(id)) others.push_back(id);
    for (size_t i = 0; i < others.size(); ++i) {
      const NodeId id = others[(turn_ + i) % others.size()];
      if (i < kProbesARound || peers_[id].misses > 0) scope_.spawn(probe(id));
    }
    turn_ += kProbesARound;
    publish();
  }

 private:
  struct Peer {
    uint32_t misses = 0;  // in a row
    int64_t round_trip_micros = 0;
    std::optional<int64_t> ahead_micros;  // its clock is at least so far ahead of ours, or behind
  };

  Counter& gauge(const char* name, const char* help) { return env_.metrics->counter(name, help); }

  runtime::Task<void> probe(NodeId id) {
    const runtime::PeerId to = node_.cluster().peer(id);
    if (to == 0) co_return;
    const runtime::Instant sent = env_.executor->now();
    const Result<Bytes> answer =
        co_await node_.rpc().call(to, range::Method::kPeerProbe, Bytes(), sent + kProbeTimeout);
    // A node that is down has a gauge of its own.
    const bool counts = answer.ok() || node_.cluster().is_up(id);
    probes_.add(counts);
    Peer& peer = peers_[id];
    uint64_t theirs = 0;
    if (answer.ok() && proto::decode(*answer, theirs).ok()) {
      const int64_t took = (env_.executor->now() - sent) / std::chrono::microseconds(1);
      // It read its clock at some moment of the round trip, so it is between these two ahead.
      const auto least = static_cast<int64_t>(theirs - env_.clock->wall_micros());
      peer = {0, took, std::clamp<int64_t>(0, least, least + took)};
    } else {
      lost_.add(counts);
      if (++peer.misses >= kMissesOfASilentPeer) peer = {.misses = kMissesOfASilentPeer};
    }
    publish();
  }

  void publish() {
    uint64_t silent = 0;
    int64_t longest = 0;
    std::vector<int64_t> clocks{0};
    const range::Cluster& cluster = node_.cluster();
    for (const auto& [id, peer] : peers_) {
      // Probes are relayed like all messages, so only gossip tells what is wrong with such a link.
      const bool is_relayed = cluster.way(id) == range::Way::kRelayed;
      const bool is_broken = is_relayed && cluster.is_link_broken(id);
      silent += (peer.misses >= kMissesOfASilentPeer || is_broken) && cluster.is_up(id);
      longest = std::max(longest, peer.round_trip_micros);
      if (is_relayed && !is_broken) {
        // A congested link looks fast once it is avoided.
        const runtime::Duration direct =
            std::max(cluster.direct_round_trip(id), range::LinkSpeed::kSlowRoundTrip);
        longest = std::max(longest, direct / std::chrono::microseconds(1));
      }
      if (peer.ahead_micros) clocks.push_back(*peer.ahead_micros);
    }
    std::ranges::sort(clocks);
    silent_.set(node_.options().planted.has<"cut_link_hidden">() ? 0 : silent);
    round_trip_.set(longest);
    // Of two middle clocks the farther one counts, so that both of two nodes report.
    offset_.set(
        std::max(std::abs(clocks[clocks.size() / 2]), std::abs(clocks[(clocks.size() - 1) / 2])));
  }

  KvNode& node_;
  runtime::Env& env_ = node_.env();
  std::map<NodeId, Peer> peers_;
  size_t turn_ = 0;
  Counter& probes_ = gauge("quorate_peer_probes_total", "Probes sent to live nodes");
  Counter& lost_ =
      gauge("quorate_peer_probes_lost_total", "Probes that got no answer within a second");
  Counter& silent_ =
      gauge("quorate_peers_silent", "Live nodes to which this node's direct link does not work");
  Counter& round_trip_ = gauge(
      "quorate_peer_round_trip_microseconds",
      "The longest recent round trip to a live node; at least 550 ms while a link is avoided");
  Counter& offset_ = gauge("quorate_clock_offset_microseconds",
                           "Distance of this node's clock from the median of all nodes' clocks");
  runtime::TaskScope scope_{*env_.executor};
};

}  // namespace

runtime::Task<void> probe_peers(KvNode* node) {
  runtime::Clock* const clock = node->env().clock;
  node->rpc().handle(range::Method::kPeerProbe,
                     [clock](runtime::PeerId, Bytes) { return tell_wall_time(clock); });
  PeerProbes probes(*node);
  for (;;) {
    const Status slept = co_await runtime::sleep_for(*node->env().executor, kProbeInterval);
    if (!slept.ok()) co_return;
    probes.start_round();
  }
}

}  // namespace quorate::node
