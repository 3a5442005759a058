#include "range/cluster/link_watch.h"

#include "base/mark.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

constexpr runtime::Duration kLinkStep = std::chrono::milliseconds(100);
// More than two rounds of gossip.
constexpr uint64_t kStepsToMiss = 12;
constexpr uint64_t kStepsToForget = Cluster::kSilence / kLinkStep;
// With a round of gossip, this is still too short to miss a peer.
constexpr int64_t kStepsOfAPauseMax = 5;
// News passes one node in each step.
constexpr uint64_t kStepsToSettle = 4;

}  // namespace

LinkWatch::LinkWatch(runtime::Env& env, Cluster& cluster, Relay& relay, bool relays,
                     PlantedBugs planted)
    : env_(env),
      cluster_(cluster),
      relay_(relay),
      relays_(relays),
      planted_(planted),
      scope_(*env.executor) {
  relay_.serve(cluster_.self(), [&cluster](NodeId id) { return cluster.peer(id); });
}

LinkWatch::~LinkWatch() { relay_.serve({}, nullptr); }

void LinkWatch::start() { scope_.spawn(loop()); }

runtime::Task<void> LinkWatch::loop() {
  for (;;) {
    const runtime::Instant before = env_.executor->now();
    const Status slept = co_await runtime::sleep_for(*env_.executor, kLinkStep);
    if (!slept.ok()) co_return;
    step_ += std::clamp<int64_t>((env_.executor->now() - before) / kLinkStep, 1, kStepsOfAPauseMax);
    listen();
    if (!relays_ || !cluster_.version().gate().active(kNodeConditions)) continue;
    std::map<NodeId, LinkReport> reports = collect_reports();
    const bool is_news = std::ranges::any_of(reports, [this](const auto& entry) {
      const auto known = reports_.find(entry.first);
      return entry.second != (known == reports_.end() ? LinkReport() : known->second);
    });
    // Calls to a node that has begun to stall are made again, at the nodes that get its leases.
    for (auto& [id, peer] : peers_) {
      const auto before = reports_.find(id), now = reports.find(id);
      if (before != reports_.end() && now != reports.end() && before->second.may_relay &&
          !now->second.may_relay)
        peer.settles = step_ + kStepsToSettle;
    }
    reports_ = std::move(reports);
    if (is_news) cluster_.gossip_now();
    choose_ways();
  }
}

void LinkWatch::listen() {
  std::vector<NodeId>& missed = cluster_.mutable_self().missed;
  std::vector<NodeId>& slow = cluster_.mutable_self().slow;
  missed.clear();
  slow.clear();
  for (const auto& [id, node] : cluster_.nodes()) {
    if (id == cluster_.self() || node.incarnation == 0) continue;
    const runtime::PeerId address = cluster_.peer(id);
    if (address == 0) {
      peers_.erase(id);
      continue;
    }
    Peer& peer = peers_.try_emplace(id, Peer{.heard = step_, .echoed = step_}).first->second;
    const std::pair record(node.incarnation, node.beat);
    if (std::exchange(peer.record, record) != record) peer.renewed = step_;
    if (const Relay::Sign sign = relay_.take_sign(address); sign != Relay::Sign::kNothing) {
      peer.refuses = sign == Relay::Sign::kRefusal;
      if (!peer.refuses) peer.heard = step_;
    }
    const auto round_trip = cluster_.take_round_trip(id);
    if (round_trip) peer.speed.note(*round_trip, relay_.bytes_moved(address), env_.executor->now());
    if (round_trip || !cluster_.version().gate().active(kNodeConditions)) peer.echoed = step_;
    // A deaf node does not learn of a new one, and so cannot tell that it misses it.
    if (peer.refuses || step_ - peer.heard >= kStepsToMiss || step_ - peer.echoed >= kStepsToForget)
      missed.push_back(id);
    if (peer.speed.is_slow() && !planted_.has<"slow_link_used">()) slow.push_back(id);
  }
}

// A node whose record is old has stopped. What starts at its address is reached directly.
std::map<NodeId, LinkReport> LinkWatch::collect_reports() const {
  std::map<NodeId, LinkReport> reports;
  const auto add = [&](NodeId id) {
    const NodeInfo& node = *cluster_.newest(id);
    reports[id] = {node.missed, !node.stalling, node.slow};
  };
  add(cluster_.self());
  for (const auto& [id, peer] : peers_) {
    if (step_ - peer.renewed < kStepsToForget) add(id);
  }
  return reports;
}

// A node that has stopped has no way either. But it sends nothing, so that its calls get the time
// that a pause may take.
Way LinkWatch::way_to(Peer& peer, size_t nodes_on_path) const {
  if (nodes_on_path > 0) {
    peer.lost = 0;
    return nodes_on_path == 2 ? Way::kDirect : Way::kRelayed;
  }
  if (peer.lost == 0) peer.lost = step_;
  const bool still_sends = peer.renewed > peer.lost && step_ - peer.renewed < kStepsToForget;
  return still_sends && !planted_.has<"deaf_node_counts">() ? Way::kNone : Way::kDirect;
}

void LinkWatch::choose_ways() {
  const Paths fast = shortest_paths(reports_, cluster_.self(), Links::kFast);
  Paths paths = fast;
  if (paths.size() < reports_.size()) paths.merge(shortest_paths(reports_, cluster_.self()));
  const bool has_fast_majority = 2 * fast.size() > reports_.size();
  const bool was_behind = cluster_.is_behind_slow_links();
  const bool is_behind = is_behind_slow_links(reports_, cluster_.self());
  cluster_.set_way(cluster_.self(), is_behind ? Way::kSlow : Way::kDirect);
  std::map<runtime::PeerId, Relay::Path> detours;
  std::set<NodeId> cut_off;
  for (auto& [id, peer] : peers_) {
    Relay::Path& path = paths[id];
    if (path.size() > 3 && planted_.has<"one_relay_at_most">()) path.clear();
    // Behind slow links, its sessions would hold their locks for many round trips. It still votes.
    const bool lags = !fast.contains(id) && path.size() > 1 && has_fast_majority;
    MARK_IF(lags, "range: a node behind slow links counts as down");
    const Way way = lags ? Way::kSlow : way_to(peer, path.size());
    MARK_IF(way == Way::kRelayed, "range: a node is reached through another");
    MARK_IF(way == Way::kNone, "range: a node is heard but cannot be reached");
    cluster_.set_way(id, way);
    if (way == Way::kNone) cut_off.insert(id);
    // Its address may refuse this node's connections.
    if (way == Way::kRelayed && peer.renewed == step_) cluster_.found(id);
    if (lags || is_behind)
      peer.speed.shorten_probation();
    else if (!has_fast_majority)
      peer.speed.end_probation();
    if (path.size() > 2 && !planted_.has<"cut_link_used">())
      detours[cluster_.peer(id)] = std::move(path);
  }
  const std::set<runtime::PeerId> changed = relay_.set_detours(detours);
  for (auto& [id, peer] : peers_) {
    const runtime::PeerId address = cluster_.peer(id);
    // The peer may still count this node as down for a moment after its links have become fast.
    if (changed.contains(address) || was_behind != is_behind) peer.settles = step_ + kStepsToSettle;
    // The peer chooses the way of its answers, and may have learned of a fault later.
    if (relay_.take_new_way_back(address) && peer.settles == 0) peer.settles = step_ + 1;
    // A request or its answer may have been lost on the former way.
    const bool has_settled =
        peer.settles != 0 && peer.settles <= step_ && !planted_.has<"lost_calls_awaited">();
    if (has_settled) peer.settles = 0;
    if (has_settled && cluster_.way(id) == Way::kRelayed)
      env_.log.warning("the link to n{} is broken or slow; other nodes relay its messages",
                       id.value);
    // A node behind slow links must not renew its lease on the catalog, since each table lock would
    // wait for its answers. It goes on counting the others as live, to give them its leases.
    if (has_settled || cut_off.contains(id) || is_behind) relay_.report_loss(address);
  }
}

}  // namespace quorate::range
