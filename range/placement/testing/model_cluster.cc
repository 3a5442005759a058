#include "range/placement/testing/model_cluster.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace quorate::range::placement {
namespace {

using Kind = Order::Kind;
using Role = ReplicaState::Role;

constexpr std::chrono::seconds kRound{2};
constexpr uint64_t kSnapshotBytesARound = 64 * ModelCluster::kMiB;
constexpr double kNoiseChanges = 0.2;  // in a round

template <class Range>
auto* replica_on(Range& range, NodeId node) {
  const auto found = std::ranges::find(range.replicas, node, &ReplicaState::node);
  return found != range.replicas.end() ? &*found : nullptr;
}

bool votes(const ReplicaState& replica) { return replica.votes(); }

bool has_learner(const RangeState& range) {
  return std::ranges::any_of(range.replicas, &ReplicaState::is_learner);
}

size_t voters_of(const RangeState& range) { return std::ranges::count_if(range.replicas, votes); }

bool shows_result(const RangeState& range, const Order& order) {
  if (order.kind == Kind::kTransferLease && range.leaseholder == order.to) return true;
  return range.generation > order.generation &&
         (order.kind != Kind::kAddLearner || !has_learner(range));
}

}  // namespace

NodeId ModelCluster::add_node(std::vector<std::string> locality) {
  NodeState& node = truth_.nodes.emplace_back();
  node.id = NodeId(truth_.nodes.size());
  node.locality = std::move(locality);
  node.disk_bytes = kDiskBytes;
  view_.nodes.push_back(node);
  node_noise_.push_back(1);
  return node.id;
}

RangeId ModelCluster::add_range(const std::vector<NodeId>& voters, uint64_t bytes,
                                double lease_load, double replica_load) {
  RangeState& range = truth_.ranges.emplace_back();
  range.id = RangeId(truth_.ranges.size());
  for (NodeId node : voters) range.replicas.push_back({node});
  range.leaseholder = voters.front();
  range.bytes = bytes;
  range.lease_load = {lease_load, lease_load};
  range.replica_load = {replica_load, replica_load};
  view_.ranges.push_back(range);
  range_noise_.push_back(1);
  return range.id;
}

void ModelCluster::replace_allocator() {
  view_.running.clear();
  for (size_t i = 0; i < truth_.ranges.size(); ++i) report(i, true);
}

void ModelCluster::run(int rounds) {
  for (int i = 0; i < rounds; ++i) round();
}

bool ModelCluster::settle(int rounds) {
  for (int quiet = 0; quiet < kRangeRest / kRound + 5; quiet = round() ? 0 : quiet + 1) {
    if (rounds-- == 0) return false;
  }
  return true;
}

// Returns whether anything is under way.
bool ModelCluster::round() {
  for (size_t i = 0; i < truth_.nodes.size(); ++i) {
    Load load = view_.nodes[i].own_load;
    measure(load, truth_.nodes[i].own_load.steady, node_noise_[i]);
    view_.nodes[i] = truth_.nodes[i];
    view_.nodes[i].own_load = load;
  }
  receiving_.clear();
  for (size_t i = 0; i < truth_.ranges.size(); ++i) {
    RangeState& range = truth_.ranges[i];
    advance(range);
    measure(view_.ranges[i].lease_load, range.lease_load.steady, range_noise_[i]);
    measure(view_.ranges[i].replica_load, range.replica_load.steady, range_noise_[i]);
    report(i, !random_.chance(options_.late));
  }
  std::erase_if(view_.running, [this](const Order& order) {
    const RangeState& seen = view_.ranges[order.range.value - 1];
    // An election has taken the lease from its target before a report showed it there.
    const bool overtaken =
        order.kind == Kind::kTransferLease && range(order.range).leaseholder != order.to;
    return overtaken || shows_result(seen, order);
  });

  view_.seed = random_.next();
  const std::vector<Order> orders = plan(view_);
  std::set<RangeId> ordered;
  for (const Order& order : orders) {
    EXPECT_TRUE(ordered.insert(order.range).second) << "two orders for r" << order.range.value;
    if (random_.chance(options_.failing) || !carry_out(order)) continue;
    std::erase_if(view_.running, [&](const Order& o) { return o.range == order.range; });
    view_.running.push_back(order);
  }
  return !orders.empty() || !bytes_to_send_.empty();
}

void ModelCluster::advance(RangeState& range) {
  range.since_move = std::min(range.since_move + kRound, kRangeRest);
  if (!has_quorum(range)) {
    range.leaseholder = {};
    bytes_to_send_.erase(range.id);
    return;
  }
  const ReplicaState* leaseholder = replica_on(range, range.leaseholder);
  if (leaseholder == nullptr || !live(*leaseholder)) {
    range.leaseholder = std::ranges::find_if(range.replicas, [this](const ReplicaState& r) {
                          return r.role == Role::kVoter && live(r);
                        })->node;
  }
  for (ReplicaState& learner : range.replicas) {
    if (learner.role == Role::kNonVoter && live(learner)) learner.role = Role::kNonVoterCaughtUp;
    if (learner.role != Role::kLearner) continue;
    uint64_t& left = bytes_to_send_.try_emplace(range.id, range.bytes).first->second;
    if (live(learner)) left -= std::min(left, kSnapshotBytesARound);
    if (left == 0 && live(learner)) {
      learner.role = Role::kLearnerCaughtUp;
    } else {
      ++receiving_[learner.node];
    }
  }
}

void ModelCluster::measure(Load& average, double mean, double& factor) {
  if (options_.noise > 0 && random_.chance(kNoiseChanges))
    factor = 1 + options_.noise * (2 * random_.uniform() - 1);
  average.recent += (mean * factor - average.recent) * 2 / 10;
  average.steady += (mean * factor - average.steady) * 2 / 60;
}

void ModelCluster::report(size_t index, bool placement) {
  RangeState& seen = view_.ranges[index];
  const RangeState& range = truth_.ranges[index];
  seen.since_move = range.since_move;
  seen.voters_wanted = range.voters_wanted;
  if (!placement) return;
  const Load lease_load = seen.lease_load, replica_load = seen.replica_load;
  seen = range;
  seen.lease_load = lease_load;
  seen.replica_load = replica_load;
}

// What a leaseholder does. It refuses an order that rests on an old report.
bool ModelCluster::carry_out(const Order& order) {
  RangeState& before = range(order.range);
  const RangeState& seen = view_.ranges[order.range.value - 1];
  if (order.generation != before.generation || seen.leaseholder != before.leaseholder ||
      !std::ranges::equal(seen.replicas, before.replicas, {}, &ReplicaState::failed,
                          &ReplicaState::failed))
    return false;
  RangeState after = before;
  ReplicaState* const to = replica_on(after, order.to);
  if (order.kind == Kind::kAddLearner) {
    EXPECT_TRUE((to == nullptr || !votes(*to)) && !has_learner(after));
    std::erase_if(after.replicas, [&](const ReplicaState& r) { return r.node == order.to; });
    if (++receiving_[order.to] > kSnapshotsMax) {
      EXPECT_GT(options_.late, 0) << "too many snapshots for n" << order.to.value;
      return false;
    }
    after.replicas.push_back({order.to, Role::kLearner});
    bytes_to_send_[order.range] = after.bytes;
    ++counts_.replica_moves;
  } else if (order.kind == Kind::kAddNonVoter) {
    EXPECT_TRUE(to == nullptr && !node(order.to).witness);
    after.replicas.push_back({order.to, Role::kNonVoter});
  } else if (order.kind == Kind::kTransferLease) {
    after.leaseholder = order.to;
    ++counts_.lease_transfers;
  } else {
    if (order.kind == Kind::kPromote) {
      EXPECT_TRUE(to != nullptr && to->role == Role::kLearnerCaughtUp);
      if (to != nullptr) to->role = node(order.to).witness ? Role::kWitness : Role::kVoter;
      if (order.with_lease) after.leaseholder = order.to;
    }
    std::erase_if(after.replicas, [&](const ReplicaState& r) { return r.node == order.from; });
    counts_.cancelled += order.kind == Kind::kRemove && voters_of(after) == voters_of(before);
    bytes_to_send_.erase(order.range);
  }
  check_change(before, after, order);
  after.generation += order.kind != Kind::kTransferLease;
  after.since_move = {};
  before = std::move(after);
  counts_.moved.insert(order.range);
  return true;
}

void ModelCluster::check_change(const RangeState& before, const RangeState& after,
                                const Order& order) const {
  SCOPED_TRACE("r" + order.range.to_string() + ": " + order.reason);
  EXPECT_TRUE(has_quorum(after));
  const ReplicaState* leaseholder = replica_on(after, after.leaseholder);
  EXPECT_TRUE(leaseholder != nullptr && leaseholder->role == Role::kVoter && live(*leaseholder));
  EXPECT_LE(2 * std::ranges::count(after.replicas, Role::kWitness, &ReplicaState::role),
            std::ranges::count_if(after.replicas, votes));
  if (order.to) {
    const NodeState& to = truth_.nodes[order.to.value - 1];
    EXPECT_TRUE(live({order.to}) && !to.leaving);
  }
  const ReplicaState* from = replica_on(before, order.from);
  if (order.kind == Kind::kRemove && !from->failed) {
    EXPECT_GE(voters_of(after), std::min(voters_of(before), before.voters_wanted));
  }
  const bool voluntary = options_.places_suffice ||
                         std::ranges::all_of(before.replicas, [this](const ReplicaState& r) {
                           const NodeState& node = truth_.nodes[r.node.value - 1];
                           return !r.failed && node.status != NodeStatus::kDead && !node.leaving &&
                                  node.other_bytes == 0;
                         });
  if (order.kind != Kind::kPromote || !order.from || !voluntary || before.policy != nullptr ||
      voters_of(after) % 2 == 0)
    return;
  for (size_t tier = 0; tier < truth_.nodes.front().locality.size(); ++tier)
    EXPECT_GE(survives(after, tier), survives(before, tier)) << "tier " << tier;
}

bool ModelCluster::live(const ReplicaState& replica) const {
  const NodeStatus status = truth_.nodes[replica.node.value - 1].status;
  return !replica.failed && (status == NodeStatus::kLive || status == NodeStatus::kReturned);
}

bool ModelCluster::has_quorum(const RangeState& range) const {
  const size_t living = std::ranges::count_if(
      range.replicas, [this](const ReplicaState& r) { return votes(r) && live(r); });
  return living * 2 > voters_of(range);
}

// Whether a majority is left without any one locality of that tier.
bool ModelCluster::survives(const RangeState& range, size_t tier) const {
  std::map<std::vector<std::string>, size_t> voters;
  for (const ReplicaState& r : range.replicas) {
    const std::vector<std::string>& locality = truth_.nodes[r.node.value - 1].locality;
    if (!votes(r)) continue;
    // A node without that tier is a locality of its own.
    ++voters[locality.size() > tier ? std::vector(&locality[0], &locality[tier] + 1)
                                    : std::vector{r.node.to_string()}];
  }
  return std::ranges::all_of(voters,
                             [&](const auto& v) { return v.second * 2 < voters_of(range); });
}

std::vector<double> ModelCluster::busy() const {
  std::vector<double> out;
  for (const NodeState& node : truth_.nodes) out.push_back(node.own_load.steady);
  for (const RangeState& range : truth_.ranges) {
    for (const ReplicaState& r : range.replicas) {
      out[r.node.value - 1] +=
          range.replica_load.steady + (r.node == range.leaseholder ? range.lease_load.steady : 0);
    }
  }
  for (size_t i = 0; i < out.size(); ++i) out[i] /= truth_.nodes[i].cores;
  return out;
}

std::vector<double> ModelCluster::disk_share() const {
  std::vector<double> out(truth_.nodes.size());
  for (const RangeState& range : truth_.ranges) {
    for (const ReplicaState& r : range.replicas) {
      out[r.node.value - 1] += static_cast<double>(range.bytes) /
                               static_cast<double>(truth_.nodes[r.node.value - 1].disk_bytes);
    }
  }
  return out;
}

}  // namespace quorate::range::placement
