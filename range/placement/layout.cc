#include "range/placement/layout.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/check.h"
#include "range/placement/spread.h"

namespace quorate::range::placement {
namespace {

constexpr double kWeightMin = 16 << 20;
constexpr double kLargeDiskBytes = 1e15;
// Shares of a disk. Replicas leave above the first, and come only below the second.
constexpr double kDiskFull = 0.9, kDiskOpen = 0.85;

void add_load(Node& node, Load load, int sign) {
  node.load.recent += sign * load.recent;
  node.load.steady += sign * load.steady;
}

void count_replica(Node& node, const Range& range, int sign) {
  add_load(node, range.state->replica_load, sign);
  if (!node.witness) node.used_bytes += sign * static_cast<double>(range.state->bytes);
  node.weight += sign * range.weight;
}

void give_lease(Range& range, Node* to) {
  if (range.lease != nullptr) {
    add_load(*range.lease, range.state->lease_load, -1);
    --range.lease->leases;
  }
  range.lease = to;
  add_load(*to, range.state->lease_load, 1);
  ++to->leases;
}

// Without a leaseholder none is sent, perhaps for good, so it holds up no other.
void count_snapshot(const Range& range, Node& to) {
  if (!range.is_led()) return;
  const double weight = range.state->small || to.witness ? 1.0 / kSmallSnapshotsAsOne : 1;
  range.lease->sending += weight;
  to.receiving += weight;
}

// The widest tiers that all nodes with rows have in common say nothing: a witness elsewhere does not
// make a range outlive them.
size_t common_tiers(const std::vector<NodeState>& nodes) {
  size_t common = kTiersMax;
  const auto first = std::ranges::find(nodes, false, &NodeState::witness);
  for (const NodeState& node : nodes) {
    if (node.witness) continue;
    const auto end = std::ranges::mismatch(node.locality, first->locality).in1;
    common = std::min(common, static_cast<size_t>(end - node.locality.begin()));
  }
  return common;
}

double mean_disk_bytes(const std::vector<NodeState>& nodes) {
  double sum = 0, known = 0;
  for (const NodeState& node : nodes) {
    sum += static_cast<double>(node.disk_bytes);
    known += node.disk_bytes > 0;
  }
  return known > 0 ? sum / known : kLargeDiskBytes;
}

bool has_failed(const RangeState& range, const Node& target) {
  return std::ranges::find(range.failed_targets, target.id) != range.failed_targets.end();
}

std::vector<Standing> standings_under(const Policy& policy, const std::vector<NodeState>& nodes) {
  std::vector<Standing> out;
  std::map<std::string, size_t> domains;
  for (const NodeState& node : nodes) {
    out.push_back({policy.allows(node.locality)});
    if (!node.witness) {
      out.back().preferences = policy.preferences(node.locality);
      out.back().read_localities = policy.read_localities(node.locality);
    }
    if (policy.survive == Survival::kNode) continue;
    out.back().failure_domain =
        domains.try_emplace(failure_domain(node.locality, policy.survive), out.size())
            .first->second;
  }
  return out;
}

NodeId id_of(const Node* node) { return node != nullptr ? node->id : NodeId(); }

}  // namespace

bool Node::full() const { return used_bytes > kDiskFull * disk_bytes; }

bool Node::takes_replica(uint64_t bytes) const {
  return live() && !leaving && !closed && used_bytes < kDiskOpen * disk_bytes &&
         (witness || used_bytes + static_cast<double>(bytes) <= kDiskFull * disk_bytes);
}

Trouble Voter::trouble() const {
  if (failed || node->status == NodeStatus::kDead) return Trouble::kLost;
  if (node->leaving) return Trouble::kLeaving;
  return node->full() ? Trouble::kFull : Trouble::kNone;
}

std::string Voter::describe_trouble() const {
  const uint64_t n = node->id.value;
  if (node->status == NodeStatus::kDead) return fmt::format("n{} is dead", n);
  if (failed) return fmt::format("the replica on n{} has failed", n);
  if (node->leaving) return fmt::format("n{} is being decommissioned", n);
  return fmt::format("the disk of n{} is {:.0f} % full", n,
                     100 * node->used_bytes / node->disk_bytes);
}

const Voter* Range::find(const Node* node) const {
  const auto found = std::ranges::find(voters, node, &Voter::node);
  return found != voters.end() ? &*found : nullptr;
}

size_t Range::live_voters() const { return std::ranges::count_if(voters, &Voter::live); }

size_t Range::witnesses() const {
  return std::ranges::count_if(voters, [](const Voter& v) { return v.node->witness; });
}

const NonVoter* Range::find_non_voter(const Node* node) const {
  const auto found = std::ranges::find(non_voters, node, &NonVoter::node);
  return found != non_voters.end() ? &*found : nullptr;
}

bool Range::has_room_for_witness(const Node* from) const {
  const auto is_copy = [&](const Voter& v) {
    return v.node != from && v.live() && !v.node->witness;
  };
  if (std::ranges::count_if(voters, is_copy) < 2) return false;
  const size_t others = witnesses() - (from != nullptr && from->witness);
  return (others + 1) * 2 < std::min(voters.size() + (from == nullptr), state->voters_wanted);
}

bool Range::has_steady_nodes() const {
  return std::ranges::all_of(voters, [](const Voter& v) {
    return v.node->status == NodeStatus::kDead ||
           (v.node->status == NodeStatus::kLive && !v.node->closed);
  });
}

bool Range::can_add(const Node& node, const Node* from) const {
  if (node.witness && !has_room_for_witness(from)) return false;
  return node.takes_replica(state->bytes) && find(&node) == nullptr && !has_failed(*state, node);
}

bool Range::can_lead(const Voter& voter) const {
  return voter.node != lease && !voter.node->witness && voter.live() &&
         voter.trouble() == Trouble::kNone && !voter.node->closed &&
         !has_failed(*state, *voter.node);
}

bool Move::keeps_quorum() const {
  size_t voters = range->voters.size(), live = range->live_voters(), witnesses = range->witnesses();
  if (from != nullptr) {
    --voters;
    witnesses -= from->witness;
    live -= range->find(from)->live();
  }
  if (to != nullptr) {
    ++voters;
    witnesses += to->witness;
    live += to->live();
  }
  return live * 2 > voters && witnesses * 2 <= voters;
}

Move replace(Range& range, Node* from, Node* to, bool with_lease) {
  return {&range, from, to, with_lease || (from != nullptr && from == range.lease) ? to : nullptr};
}

Layout::Layout(const ClusterState& state) {
  add_nodes(state.nodes);
  absl::flat_hash_map<RangeId, const Order*> running;
  for (const Order& order : state.running) running[order.range] = &order;
  ranges_.reserve(state.ranges.size());
  for (const RangeState& range : state.ranges) {
    const auto found = running.find(range.id);
    add_range(range, found != running.end() ? found->second : nullptr);
    ranges_.back().knows_policy = state.policies != nullptr && range.border.empty();
    if (range.policy == nullptr) continue;
    const auto [standings, added] = standings_.try_emplace(range.policy);
    if (added) standings->second = standings_under(*range.policy, state.nodes);
    ranges_.back().standings = standings->second;
  }
}

void Layout::add_nodes(const std::vector<NodeState>& nodes) {
  domains_.emplace_back();
  std::map<std::pair<size_t, std::string_view>, size_t> children;  // places in domains_
  const double usual_disk_bytes = mean_disk_bytes(nodes);
  const size_t common = common_tiers(nodes);
  for (const NodeState& state : nodes) {
    CHECK(state.cores > 0);
    Node& n = *node(state.id);
    n.status = state.status;
    n.leaving = state.leaving;
    n.closed = state.closed;
    n.witness = state.witness;
    n.cores = state.cores;
    n.load = state.own_load;
    n.disk_bytes = state.disk_bytes > 0 ? static_cast<double>(state.disk_bytes) : usual_disk_bytes;
    n.used_bytes = static_cast<double>(state.other_bytes);
    size_t domain = 0;
    for (size_t i = common; i < std::min(state.locality.size(), kTiersMax); ++i) {
      const auto [child, added] =
          children.try_emplace({domain, state.locality[i]}, domains_.size());
      if (added) domains_.emplace_back().name = state.locality[i];
      domain = child->second;
      n.domains.push_back(&domains_[domain]);
    }
    if (!n.stays()) continue;
    for (Domain* d : n.domains) d->nodes.push_back(&n);
  }
}

Node* Layout::node(NodeId id) {
  if (!id) return nullptr;
  Node*& found = by_id_[id];
  if (found == nullptr) {
    found = &nodes_.emplace_back();
    found->id = id;
    found->index = nodes_.size() - 1;
    found->domains.push_back(&domains_.front());
  }
  return found;
}

void Layout::add_range(const RangeState& state, const Order* running) {
  Range& range = ranges_.emplace_back();
  range.state = &state;
  range.changing = state.changing;
  range.weight = std::max(static_cast<double>(state.bytes), kWeightMin);
  range.gateway = node(state.gateway);
  range.home = node(state.home);
  const ReplicaState* learner = nullptr;
  for (const ReplicaState& replica : state.replicas) {
    if (replica.is_learner()) {
      learner = &replica;
      continue;
    }
    Node* n = node(replica.node);
    n->witness |= replica.role == ReplicaState::Role::kWitness;
    count_replica(*n, range, 1);
    if (!replica.votes()) {
      range.non_voters.push_back(
          {{n, replica.failed}, replica.role == ReplicaState::Role::kNonVoterCaughtUp});
      continue;
    }
    range.voters.push_back({n, replica.failed});
    if (state.since_move < kRangeRest) n->in_motion = true;
    if (replica.node == state.leaseholder) give_lease(range, n);
  }

  const bool reported =
      running == nullptr || state.generation > running->generation ||
      (running->kind == Order::Kind::kTransferLease && state.leaseholder == running->to);
  if (learner != nullptr) {
    const Voter replica{node(learner->node), learner->failed};
    const bool caught_up = learner->role == ReplicaState::Role::kLearnerCaughtUp;
    if (!caught_up) count_snapshot(range, *replica.node);
    const bool added = running != nullptr && running->to == learner->node;
    if (reported) learners_.push_back({&range, replica, caught_up, added ? running : nullptr});
  }
  if (!reported) count_running(range, *running);
}

// The report can be older than the order, and so lack what the order names.
void Layout::count_running(Range& range, const Order& order) {
  Node *from = node(order.from), *to = node(order.to);
  if (range.find(from) == nullptr) from = nullptr;
  const bool to_votes = range.find(to) != nullptr;
  range.changing = true;
  if (order.kind == Order::Kind::kSplit || order.kind == Order::Kind::kMerge) return;
  if (order.kind == Order::Kind::kTransferLease) {
    if (to_votes) apply({.range = &range, .lease = to});
  } else if (order.kind == Order::Kind::kAddNonVoter) {
    count_snapshot(range, *to);
    count_replica(*to, range, 1);
  } else if (order.kind == Order::Kind::kRemove) {
    if (from != range.lease) apply({.range = &range, .from = from});
  } else if (!to_votes) {
    if (order.kind == Order::Kind::kAddLearner) count_snapshot(range, *to);
    apply(replace(range, from, to, order.with_lease));
  }
}

void Layout::apply(const Move& move) {
  Range& range = *move.range;
  range.changing = true;
  for (const Voter& v : range.voters) v.node->in_motion = true;
  if (move.from != nullptr) {
    range.voters.erase(range.find(move.from));
    count_replica(*move.from, range, -1);
  }
  if (move.to != nullptr) {
    CHECK(range.find(move.to) == nullptr);
    range.voters.push_back({move.to, false});
    count_replica(*move.to, range, 1);
  }
  if (move.lease != nullptr) give_lease(range, move.lease);
}

void Layout::start(const Move& move, std::string reason) {
  CHECK(move.range->can_change() && move.keeps_quorum());
  if (move.to != nullptr) {
    order(Order::Kind::kAddLearner, move, std::move(reason));
    count_snapshot(*move.range, *move.to);
  } else if (move.from != nullptr) {
    order(Order::Kind::kRemove, move, std::move(reason));
  } else {
    order(Order::Kind::kTransferLease, {move.range, move.range->lease, move.lease},
          std::move(reason));
  }
  apply(move);
}

void Layout::order(Order::Kind kind, const Move& move, std::string reason) {
  const RangeState& state = *move.range->state;
  orders_.push_back({kind, state.id, state.generation, id_of(move.from), id_of(move.to),
                     move.lease != nullptr, std::move(reason)});
}

void Layout::split_at(Range& range, Bytes key, std::string reason) {
  order(Order::Kind::kSplit, {.range = &range}, std::move(reason));
  orders_.back().key = std::move(key);
  range.changing = true;
}

void Layout::add_non_voter(Range& range, Node& to, std::string reason) {
  order(Order::Kind::kAddNonVoter, {.range = &range, .to = &to}, std::move(reason));
  count_running(range, orders_.back());
}

void Layout::count_snapshots_of_non_voters() {
  for (const Range& range : ranges_) {
    for (const NonVoter& r : range.non_voters)
      if (!r.caught_up && r.live() && !r.node->closed) count_snapshot(range, *r.node);
  }
}

void Layout::find_open_nodes() {
  for (Node& n : nodes_) {
    n.open = n.takes_replica(0);
    if (!n.open) continue;
    // A locality's first open part opens it in turn.
    for (auto d = n.domains.rbegin(); d != n.domains.rend(); ++d) {
      if ((*d)->open_parts++ > 0) break;
    }
  }
}

}  // namespace quorate::range::placement
