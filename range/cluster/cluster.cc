#include "range/cluster/cluster.h"

#include <algorithm>

#include "base/archive.h"
#include "range/cluster/gossip_codec.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

// With more peers than this, only a few of them get all records in one round.
constexpr size_t kFewPeers = 7;
constexpr size_t kWholeGossips = 2;

// An older stamp may be of the peer's former life, or of a link that was cut since.
constexpr runtime::Duration kEchoLife = std::chrono::seconds(10);
constexpr runtime::Duration kQuickestEchoLife = std::chrono::milliseconds(1'200);
constexpr uint64_t kStampMask = ~uint64_t{0} >> 2;  // so that sums of stamps cannot overflow

// The latest node that has spoken from this address.
NodeId sender_of(const pb::Gossip& gossip, std::string_view address) {
  NodeId sender;
  for (const pb::NodeInfo& node : gossip.nodes()) {
    if (node.incarnation() != 0 && node.address() == address)
      sender = std::max(sender, NodeId(node.id()));
  }
  return sender;
}

// Homes are kept in the order in which they were learned.
std::set<NodeId> replaced_at_home(const std::vector<Identity::Home>& homes) {
  std::set<NodeId> replaced;
  std::map<std::string_view, NodeId> highest_later;
  for (auto home = homes.rbegin(); home != homes.rend(); ++home) {
    NodeId& later = highest_later[home->address];
    if (home->node < later) replaced.insert(home->node);
    later = std::max(later, home->node);
  }
  return replaced;
}

}  // namespace

Cluster::Cluster(runtime::Env& env, runtime::Hlc& clock, NodeVersion& version, Identity identity,
                 NodeInfo self, PlantedBugs planted)
    : env_(env),
      clock_(clock),
      version_(version),
      identity_(std::move(identity)),
      self_(std::move(self)),
      made_(env.executor->now()),
      planted_(planted),
      scope_(*env.executor) {
  nodes_[self_.id] = self_;
  // The node that took an address may be lost by now, and then no gossip tells of either.
  displaced_ = replaced_at_home(identity_.homes);
  displaced_.erase(self_.id);
  env_.network->receive(runtime::Channel::kGossip,
                        [this](runtime::PeerId from, BytesView frame) { on_gossip(from, frame); });
}

Cluster::~Cluster() {
  scope_.cancel_all();
  env_.network->receive(runtime::Channel::kGossip, nullptr);
}

void Cluster::start() {
  settle_address(self_);  // it may have rejoined under a new id
  scope_.spawn(loop());
}

const NodeInfo* Cluster::find(NodeId id) const {
  auto it = nodes_.find(id);
  return it == nodes_.end() ? nullptr : &it->second;
}

runtime::PeerId Cluster::peer(NodeId id) const {
  const NodeInfo* node = find(id);
  if (node == nullptr || node->address.empty() || displaced(id)) return 0;
  return env_.network->peer(node->address);
}

std::vector<runtime::PeerId> Cluster::others(const std::map<NodeId, std::string>& moved) const {
  std::set<std::string> addresses;
  for (const Identity::Home& home : identity_.homes) {
    if (version_.removed(home.node)) continue;
    // Gossip has the address that the node advertises, and it must not count under two.
    const auto found = nodes_.contains(home.node) ? moved.end() : moved.find(home.node);
    addresses.insert(found == moved.end() ? home.address : found->second);
  }
  for (const auto& [id, node] : nodes_) {
    if (node.incarnation != 0 && !version_.removed(id)) addresses.insert(node.address);
  }
  addresses.erase(self_.address);
  addresses.erase(std::string());
  std::vector<runtime::PeerId> out;
  for (const std::string& address : addresses) out.push_back(env_.network->peer(address));
  return out;
}

void Cluster::add(const NodeInfo& node) { merge(node); }

bool Cluster::alive(NodeId id) const {
  if (id == self_.id) return true;
  auto it = heard_.find(id);
  return it != heard_.end() && !displaced(id) && env_.executor->now() - it->second < kSilence &&
         !is_shunned(id);
}

bool Cluster::misses_a_peer() const {
  return std::ranges::any_of(self_.missed, [this](NodeId id) { return alive(id); });
}

Way Cluster::way(NodeId id) const {
  const auto found = ways_.find(id);
  return found == ways_.end() ? Way::kDirect : found->second;
}

void Cluster::set_way(NodeId id, Way to) {
  const Way from = way(id);
  if (from == to) return;
  if (to == Way::kDirect)
    ways_.erase(id);
  else
    ways_[id] = to;
  if (to == Way::kSlow)
    env_.log.warning("n{} reaches most other nodes only over slow links", id.value);
  if (to == Way::kNone)
    env_.log.warning("n{} is running, but no link carries messages both ways", id.value);
}

bool Cluster::is_shunned(NodeId id) const { return id != self_.id && way(id) >= Way::kSlow; }

bool Cluster::has_quorum(const RangeDescriptor& range, NodeId without) const {
  size_t voters = 0, living = 0;
  for (const ReplicaDescriptor& r : range.replicas) {
    if (!r.votes()) continue;
    ++voters;
    if (r.node != without && is_up(r.node)) ++living;
  }
  return living * 2 > voters;
}

runtime::Duration Cluster::silence(NodeId id) const {
  if (id == self_.id) return runtime::Duration(0);
  auto it = heard_.find(id);
  // Since this process began, as far as we can tell.
  return env_.executor->now() - (it == heard_.end() ? made_ : it->second);
}

void Cluster::lost(runtime::PeerId peer, bool refused) {
  if (!refused) return;
  for (const auto& [id, node] : nodes_) {
    if (id != self_.id && this->peer(id) == peer) unreachable_.insert(id);
  }
}

bool Cluster::coordinator_alive(NodeId id, uint64_t incarnation) const {
  const NodeInfo* node = find(id);
  if (node == nullptr) return false;
  if (id == self_.id) return incarnation == self_.incarnation;
  if (node->incarnation > incarnation) return false;
  return is_up(id);
}

void Cluster::learn_root(const RangeDescriptor& root) {
  if (!root_ || root.generation > root_->generation) root_ = root;
}

void Cluster::merge(const NodeInfo& node) {
  if (node.id == self_.id) return;
  auto [it, fresh] = nodes_.emplace(node.id, node);
  if (!fresh) {
    if (std::pair(node.incarnation, node.beat) <=
        std::pair(it->second.incarnation, it->second.beat))
      return;
    it->second = node;
  }
  if (node.incarnation != 0 && !is_shunned(node.id)) heard_[node.id] = env_.executor->now();
  settle_address(node);
}

// Ids only grow: of two nodes at one address the older is gone (a wiped directory, a new machine).
// But a number that nobody has spoken under displaces nobody: the request to join was repeated, by
// its sender or by the network, and only one of the answers was taken.
void Cluster::settle_address(const NodeInfo& node) {
  displaced_.erase(node.id);
  if (node.address.empty()) return;
  for (const auto& [id, other] : nodes_) {
    if (id == node.id || other.address != node.address) continue;
    const bool spoke = node.incarnation != 0 || planted_.has<"silent_displaces">();
    const bool other_spoke =
        other.incarnation != 0 || id == self_.id || planted_.has<"silent_displaces">();
    const NodeId gone = spoke == other_spoke ? std::min(id, node.id) : spoke ? id : node.id;
    displaced_.insert(gone);
  }
  if (node.incarnation == 0) return;
  for (const Identity::Home& home : identity_.homes) {
    if (home.node < node.id && home.address == node.address && !nodes_.contains(home.node))
      displaced_.insert(home.node);
  }
}

void Cluster::on_gossip(runtime::PeerId from, BytesView frame) {
  pb::Gossip g;
  if (!parse(frame, &g).ok()) {
    env_.log.warning("malformed gossip");
    return;
  }
  if (g.cluster() != identity_.cluster) return;  // a stray node of another cluster
  // Its connection may be older than its removal (safety: recover-fenced).
  if (version_.removed(sender_of(g, env_.network->address(from)))) return;
  if (g.has_sent()) {
    const runtime::Instant now = env_.executor->now();
    const bool is_first = !echoes_.contains(from);
    Echo& echo = echoes_[from];
    // A message may have waited for this node to run, so the quickest of the last ones counts.
    const runtime::Duration lead = runtime::Duration(g.sent() & kStampMask) - now.since_start;
    if (lead > echo.clock_lead || now - echo.came > kQuickestEchoLife || is_first) {
      echo.clock_lead = lead;
      echo.came = now;
    }
    const runtime::Instant asked{runtime::Duration(g.echo() & kStampMask)};
    // One that lists the nodes without this one echoes another that was at this address.
    const bool knows_us =
        g.nodes_size() == 1 || std::ranges::count(g.nodes(), self_.id.value, &pb::NodeInfo::id) > 0;
    if (g.has_echo() && knows_us && asked >= made_ && asked <= now)
      echo.round_trip = std::min(now - asked, echo.round_trip.value_or(now - asked));
  }
  // The version decides how clocks are compared.
  version_.learn(g.version());
  if (g.clock_offsets() != clock_.offsets()->digest() && clock_.on_doubt)
    clock_.on_doubt(runtime::Hlc::Doubt::kOtherOffsets);
  if (Status s = clock_.update(Timestamp(g.clock())); !s.ok()) {
    env_.log.warning("gossip refused: {}", s.message());
    return;
  }
  for (const pb::NodeInfo& node : g.nodes()) merge(from_message(node));
  for (const uint64_t id : g.displaced()) {
    if (!nodes_.contains(NodeId(id))) displaced_.insert(NodeId(id));
  }
  if (g.wants_all()) wanting_all_.insert(from);
  std::erase_if(unreachable_, [&](NodeId id) { return peer(id) == from; });
  if (const auto root = root_of(g)) learn_root(*root);
}

void Cluster::renew_own_record() {
  ++self_.beat;
  self_.versions = version_.versions();
  NodeInfo& told = nodes_[self_.id] = self_;
  if (version_.gate().active(kNodeConditions)) return;
  told.missed.clear();
  told.slow.clear();
  told.stalling = told.catching_up = false;
  told.shutdown = Shutdown::kNone;
}

void Cluster::gossip_now() {
  renew_own_record();
  gossip();
}

std::optional<runtime::Duration> Cluster::take_round_trip(NodeId id) {
  const auto echo = echoes_.find(peer(id));
  if (echo == echoes_.end() || !echo->second.round_trip) return std::nullopt;
  return echo->second.taken = *std::exchange(echo->second.round_trip, {});
}

runtime::Duration Cluster::direct_round_trip(NodeId id) const {
  const auto echo = echoes_.find(peer(id));
  return echo != echoes_.end() ? echo->second.taken : runtime::Duration();
}

bool Cluster::is_link_broken(NodeId id) const {
  const NodeInfo* const other = find(id);
  return std::ranges::binary_search(self_.missed, id) ||
         (other != nullptr && std::ranges::binary_search(other->missed, self_.id));
}

// Messages that follow each other are read as one, so only the stamps are encoded for each peer.
void Cluster::send_gossip(runtime::PeerId to, const Bytes& message) {
  pb::Gossip stamps;
  if (version_.gate().active(kNodeConditions)) {
    const runtime::Instant now = env_.executor->now();
    stamps.set_sent(now.since_start.count());
    const auto echo = echoes_.find(to);
    if (echo != echoes_.end() && now - echo->second.came < kEchoLife)
      stamps.set_echo((now.since_start + echo->second.clock_lead).count());
  }
  env_.network->send(to, runtime::Channel::kGossip, message + stamps.SerializeAsString());
}

void Cluster::gossip() {
  std::set<std::string_view> seen{self_.address};
  std::vector<runtime::PeerId> peers;
  for (const auto& [id, node] : nodes_) {
    if (seen.insert(node.address).second) peers.push_back(env_.network->peer(node.address));
  }
  // After a restart nobody is known yet: where all restart, somebody must begin.
  for (const std::string& address : identity_.peers) {
    if (seen.insert(address).second) peers.push_back(env_.network->peer(address));
  }
  pb::Gossip message = gossip_of(*this);
  message.set_clock(clock_.now().packed);
  if (const uint64_t digest = clock_.offsets()->digest()) message.set_clock_offsets(digest);
  if (misses_a_peer()) message.set_wants_all(true);
  for (const NodeId id : displaced_) {
    if (!nodes_.contains(id)) message.add_displaced(id.value);
  }
  std::set<runtime::PeerId> chosen = std::exchange(wanting_all_, {});
  const Bytes whole = message.SerializeAsString();
  if (peers.size() <= kFewPeers) {
    for (runtime::PeerId to : peers) send_gossip(to, whole);
    return;
  }
  message.clear_nodes();
  message.clear_displaced();
  *message.add_nodes() = to_message(nodes_.at(self_.id));
  if (root_ && root_->find(StoreId(self_.id.value)) == nullptr) message.clear_root();
  const Bytes own = message.SerializeAsString();
  chosen.merge(draw_live_peers(kWholeGossips));
  for (runtime::PeerId to : peers) send_gossip(to, chosen.contains(to) ? whole : own);
}

std::set<runtime::PeerId> Cluster::draw_live_peers(size_t count) const {
  std::vector<NodeId> left;
  for (const auto& [id, node] : nodes_) {
    if (id != self_.id && alive(id)) left.push_back(id);
  }
  std::set<runtime::PeerId> drawn;
  for (; drawn.size() < count && !left.empty(); left.pop_back()) {
    std::swap(left[env_.random->below(left.size())], left.back());
    drawn.insert(peer(left.back()));
  }
  return drawn;
}

runtime::Task<void> Cluster::loop() {
  for (;;) {
    gossip_now();
    record_changes();
    co_await keep_identity();
    Status saved = co_await version_.save();
    if (!saved.ok()) env_.log.info("could not save the cluster version: {}", saved.message());
    Status slept = co_await runtime::sleep_for(*env_.executor, std::chrono::milliseconds(500));
    if (!slept.ok()) co_return;
  }
}

void Cluster::record_changes() {
  for (const auto& [id, node] : nodes_) {
    if (node.incarnation == 0) continue;
    std::string_view kind = "node_live", words = id == self_.id ? "is running" : "is reachable";
    if (!is_up(id)) {
      kind = "node_unreachable";
      words = "is unreachable";
    } else if (node.draining) {
      kind = "node_draining";
      words = "is draining";
    }
    if (std::exchange(recorded_[id], kind) != kind)
      events_.record(kind, {}, id.value, fmt::format("node {} {}", id.value, words));
  }
}

// So that nodes that restart find each other, whoever of them is down.
bool Cluster::remember_peers() {
  std::vector<std::string>& peers = identity_.peers;
  bool news = false;
  for (const auto& [id, node] : nodes_) {
    if (id == self_.id || node.address.empty() || displaced(id)) continue;
    if (std::find(peers.begin(), peers.end(), node.address) != peers.end()) continue;
    peers.push_back(node.address);
    news = true;
  }
  if (peers.size() > kAddressesMax) peers.erase(peers.begin(), peers.end() - kAddressesMax);
  return news;
}

bool Cluster::remember_homes() {
  std::vector<Identity::Home>& homes = identity_.homes;
  bool news = false;
  if (planted_.has<"forget_homes">()) return false;
  for (const auto& [id, node] : nodes_) {
    if (id == self_.id || node.address.empty() || node.incarnation == 0 || displaced(id)) continue;
    auto home = std::find_if(homes.begin(), homes.end(),
                             [id = id](const Identity::Home& h) { return h.node == id; });
    if (home != homes.end() && home->address == node.address) continue;
    if (home != homes.end()) {
      // Those whose place it took move with it, so that they stay displaced after a restart.
      for (auto earlier = homes.begin(); earlier != home; ++earlier)
        if (earlier->address == home->address && earlier->node < id)
          earlier->address = node.address;
      homes.erase(home);
    }
    homes.push_back({id, node.address});
    news = true;
  }
  if (homes.size() > kAddressesMax) homes.erase(homes.begin(), homes.end() - kAddressesMax);
  return news;
}

runtime::Task<void> Cluster::keep_identity() {
  const bool new_peers = remember_peers(), new_homes = remember_homes();
  if (!new_peers && !new_homes) co_return;
  identity_.format = std::max(identity_.format, Identity::kFormat);
  Bytes encoded = encode(identity_);
  Status kept = co_await env_.disk->write_file(kIdentityFile, std::move(encoded));
  if (!kept.ok()) env_.log.info("could not save peer addresses: {}", kept.message());
}

}  // namespace quorate::range
