#include "range/store/full_stores.h"

#include <algorithm>

#include "base/mark.h"
#include "raft/core/quorum.h"
#include "range/wire/messages.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

using storage::Space;

constexpr auto kAskForRoomEvery = std::chrono::seconds(5);
constexpr auto kRoomPatience = std::chrono::seconds(2);
constexpr size_t kSizesAStep = 20;  // each may walk some hundred rows
constexpr uint64_t kSizeNoise = 4096;

// As a number that grows with the room, for quorums; 0 for who does not live.
int room(Space space) { return 3 - static_cast<int>(std::min(space, Space::kOut)); }

// The value that a quorum reaches. With witnesses, no more than the best live follower with rows.
// Else a full disk would leave one copy while all nodes are up.
template <class Value>
int of_quorum(const Replica& leader, const Cluster& cluster, Value value, int most) {
  std::optional<int> second_copy;
  for (const ReplicaDescriptor& r : leader.descriptor().replicas) {
    if (r.may_hold_lease() && r.replica != leader.id() && cluster.is_up(r.node))
      second_copy = std::max(second_copy.value_or(0), value(r.replica));
  }
  const int of_all = raft::quorum_value(leader.conf(), value, most);
  return leader.descriptor().witnesses() > 0 ? std::min(of_all, second_copy.value_or(most))
                                             : of_all;
}

}  // namespace

Space space_at(const Cluster& cluster, NodeId node) {
  const NodeInfo* info = cluster.find(node);
  return info == nullptr ? Space::kPlenty : static_cast<Space>(info->space);
}

std::string_view space_name(Space space) {
  return space == Space::kPlenty ? "ok" : space == Space::kLow ? "low" : "full";
}

Space room_of(const Replica& replica, const Cluster& cluster, Space own) {
  const auto& replicas = replica.descriptor().replicas;
  const bool all = own == Space::kPlenty &&
                   std::all_of(replicas.begin(), replicas.end(), [&](const ReplicaDescriptor& r) {
                     return r.node == replica.node() || space_at(cluster, r.node) == Space::kPlenty;
                   });
  // Its own last reserve is for what gives room back; its leases are on their way to others.
  if (all || own == Space::kOut) return own;
  const raft::ConfState& conf = replica.conf();
  const auto room_at = [&](ReplicaId id) {
    // One store a node: they bear the same number.
    const NodeId node(conf.store_of(id).value);
    if (node == replica.node()) return room(own);
    return cluster.is_up(node) ? room(space_at(cluster, node)) : 0;
  };
  const int most = of_quorum(replica, cluster, room_at, room(Space::kPlenty));
  return most == 0 ? own : static_cast<Space>(3 - most);
}

bool refuses_growth(Store& store, const Cluster& cluster) {
  return store.engine().space() != Space::kPlenty &&
         std::ranges::any_of(store.replicas(), [&](const auto& entry) {
           const Replica& replica = *entry.second;
           return replica.started() && room_of(replica, cluster, Space::kLow) != Space::kPlenty;
         });
}

FullStores::FullStores(runtime::Env& env, Cluster& cluster, Store& store)
    : env_(env),
      cluster_(cluster),
      store_(store),
      space_(env.metrics->counter(
          "quorate_store_space",
          "Disk space state: 0 normal, 1 low (writes that add data are refused), 2 full")),
      held_back_(env.metrics->counter(
          "quorate_full_followers",
          "Followers to which replication is paused because their stores are full")),
      scope_(*env.executor) {
  store.rpc().handle(Method::kShrinks,
                     [this](runtime::PeerId, Bytes r) { return on_shrinks(std::move(r)); });
}

void FullStores::step() {
  const Space own = store_.engine().space();
  if (const auto before = static_cast<Space>(space_.value()); own != before) {
    if (own == Space::kPlenty)
      env_.log.info("the store's device has free space again");
    else
      env_.log.warning(
          "the store's device is {}: replication to this store is paused where a quorum remains",
          own == Space::kLow ? "low on space" : "full");
  }
  space_.set(static_cast<uint64_t>(own));
  cluster_.mutable_self().space = static_cast<uint8_t>(own);
  behind_.clear();
  bool full = false;
  for (const auto& [id, node] : cluster_.nodes())
    full |= id != cluster_.self() && space_at(cluster_, id) != Space::kPlenty;
  if (!full && !holding_) return;
  size_t held = 0;
  for (const auto& [range, replica] : store_.replicas()) {
    if (!replica->started()) continue;
    std::set<ReplicaId> without;
    if (full && replica->leaseholder() != nullptr) without = held_back(*replica);
    held += without.size();
    replica->group().hold_back(std::move(without));
  }
  holding_ = held > 0 || !behind_.empty();
  held_back_.set(held);
  if (!holding_ || env_.executor->now() < next_ask_) return;
  next_ask_ = env_.executor->now() + kAskForRoomEvery;
  std::erase_if(shrinking_, [this](const auto& e) { return !behind_.contains(e.first); });
  for (const auto& [node, ranges] : behind_) scope_.spawn(ask(node, ranges));
}

// Followers without room, as many as the range can do without: first those that are furthest
// behind, so that who is needed lacks little.
std::set<ReplicaId> FullStores::held_back(const Replica& replica) {
  const raft::Raft& core = replica.group().core();
  const raft::ConfState& conf = core.conf();
  const bool grows = room_of(replica, cluster_, store_.engine().space()) == Space::kPlenty;
  std::vector<std::pair<LogIndex, ReplicaId>> without_room;
  for (const auto& [id, progress] : core.progress()) {
    const NodeId node(conf.store_of(id).value);
    if (node == cluster_.self() || space_at(cluster_, node) == Space::kPlenty) continue;
    if (progress.match < core.log().last_index()) behind_[node].insert(replica.range());
    const auto shrinking = shrinking_.find(node);
    if (shrinking != shrinking_.end() && shrinking->second.contains(replica.range())) continue;
    // Nothing that grows comes any more: the log has little that it lacks.
    if (!grows && progress.match.next() >= core.log().first_index()) continue;
    without_room.emplace_back(progress.match, id);
  }
  std::sort(without_room.begin(), without_room.end());
  std::set<ReplicaId> held;
  for (const auto& [match, id] : without_room) {
    held.insert(id);
    const auto takes = [&](ReplicaId other) {
      return !held.contains(other) && cluster_.is_up(NodeId(conf.store_of(other).value)) ? 1 : 0;
    };
    if (of_quorum(replica, cluster_, takes, 1) == 1) continue;
    MARK("range: a full follower is needed");
    held.erase(id);
  }
  return held;
}

runtime::Task<void> FullStores::ask(NodeId node, std::set<RangeId> ranges) {
  std::vector<RangeSize> ours;
  for (RangeId range : ranges) {
    const Replica* replica = store_.find(range);
    if (replica == nullptr || replica->leaseholder() == nullptr) continue;
    ours.push_back({range, store_.engine().span_stats(replica->descriptor().span).bytes});
    if (ours.size() % kSizesAStep == 0) co_await runtime::yield(*env_.executor);
  }
  if (ours.empty()) co_return;
  const runtime::Instant deadline = env_.executor->now() + kRoomPatience;
  auto answer = co_await store_.rpc().call(cluster_.peer(node), Method::kShrinks,
                                           proto::encode(ours), deadline);
  std::vector<RangeId> smaller;
  if (!answer.ok() || !proto::decode(*answer, smaller).ok()) smaller.clear();
  MARK_IF(!smaller.empty(), "range: a full store gets what makes it emptier");
  shrinking_[node] = std::set<RangeId>(smaller.begin(), smaller.end());
}

// Which of the replicas here hold more than their ranges do by now.
runtime::Task<Result<Bytes>> FullStores::on_shrinks(Bytes request) {
  std::vector<RangeSize> theirs;
  CO_RETURN_IF_ERROR(proto::decode(request, theirs));
  std::vector<RangeId> smaller;
  for (size_t i = 0; i < theirs.size(); ++i) {
    if (i % kSizesAStep == kSizesAStep - 1) co_await runtime::yield(*env_.executor);
    const auto [range, bytes] = theirs[i];
    const Replica* replica = store_.find(range);
    if (replica == nullptr || !replica->started()) continue;
    // Sizes are estimates, and what comes takes room before it gives any back.
    const uint64_t clearly = store_.engine().space() == Space::kOut ? bytes : bytes / 8;
    const uint64_t own = store_.engine().span_stats(replica->descriptor().span).bytes;
    if (own > bytes + clearly + kSizeNoise) smaller.push_back(range);
  }
  co_return proto::encode(smaller);
}

}  // namespace quorate::range
