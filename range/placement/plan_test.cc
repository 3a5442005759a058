// The allocator over time, on model clusters: where it ends, at what price, and that it stays there.
// The tests print their figures, which stand in decision 35.
#include "range/placement/plan.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <numeric>

#include "range/placement/testing/model_cluster.h"

namespace quorate::range::placement {
namespace {

constexpr uint64_t kRangeBytes = 128 * ModelCluster::kMiB;
constexpr int kMinute = ModelCluster::kRoundsAMinute, kHour = 60 * kMinute;

// The greatest distance from the mean, as a share of it.
double deviation(const std::vector<double>& values) {
  const double mean = std::reduce(values.begin(), values.end()) / std::ssize(values);
  return std::max(std::ranges::max(values) / mean - 1, 1 - std::ranges::min(values) / mean);
}

void add_nodes(ModelCluster& cluster, int count, bool zones) {
  for (int i = 0; i < count; ++i) {
    std::vector<std::string> locality;
    if (zones) locality = {fmt::format("zone={}", cluster.truth().nodes.size() % 3)};
    cluster.add_node(locality);
  }
}

// On nodes 1 to 3, with all leases on the first. Sizes vary by three, loads by twenty.
void add_ranges(ModelCluster& cluster, int count, double cores, uint64_t seed) {
  runtime::Random random(seed);
  for (int i = 0; i < count; ++i) {
    const double load = cores / count * std::pow(20, random.uniform()) / 6.34;
    cluster.add_range({NodeId(1), NodeId(2), NodeId(3)},
                      kRangeBytes / 2 + random.below(kRangeBytes), 0.55 * load, 0.15 * load);
  }
}

TEST(Plan, three_nodes_become_nine_and_rest_under_noise) {
  constexpr uint64_t kSeeds = 6;
  double disk = 0, busy = 0;
  size_t moves = 0;
  std::vector<size_t> later;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    ModelCluster cluster({.seed = seed, .noise = 0.3, .late = 0.3, .failing = 0.05});
    add_nodes(cluster, 9, seed % 2 == 0);
    for (uint64_t n = 1; n <= 9; ++n) cluster.node(NodeId(n)).own_load.steady = 0.2;
    add_ranges(cluster, 300, 4.5, seed);
    cluster.run(kHour);
    disk = std::max(disk, deviation(cluster.disk_share()));
    busy = std::max(busy, deviation(cluster.busy()));
    moves = std::max(moves, cluster.take_counts().replica_moves);
    cluster.run(kHour);
    later.push_back(cluster.take_counts().moved.size());
  }
  fmt::print("3 to 9 nodes: disk {:.1f} %, processor {:.1f} %, {} moves, then {} ranges an hour\n",
             100 * disk, 100 * busy, moves, fmt::join(later, ", "));
  EXPECT_LE(disk, 0.15);
  EXPECT_LE(busy, 0.15);
  EXPECT_LE(moves, 1.2 * 600);  // an even spread moves two thirds of 900 replicas
  // On average. Moves are rare, but come several at a time.
  EXPECT_LT(std::reduce(later.begin(), later.end()), 0.01 * 300 * kSeeds);
}

TEST(Plan, a_hundred_nodes_rest_under_noise) {
  ModelCluster cluster({.noise = 0.3, .late = 0.3, .failing = 0.05});
  add_nodes(cluster, 99, true);
  runtime::Random random(1);
  for (int i = 0; i < 2'000; ++i) {
    const double load = 0.025 * std::pow(20, random.uniform()) / 6.34;
    std::vector<NodeId> voters;
    for (int zone = 0; zone < 3; ++zone)
      voters.emplace_back(1 + (i + zone) % 3 + 3 * random.below(22));
    cluster.add_range(voters, kRangeBytes, 0.55 * load, 0.15 * load);
  }
  for (uint64_t n = 1; n <= 99; ++n) cluster.node(NodeId(n)).own_load.steady = 0.2;
  cluster.run(15 * kMinute);
  const size_t moves = cluster.take_counts().replica_moves;
  cluster.run(kHour / 3);
  const size_t later = cluster.take_counts().moved.size();
  const double disk = deviation(cluster.disk_share()), busy = deviation(cluster.busy());
  fmt::print("66 to 99 nodes: disk {:.1f} %, processor {:.1f} %, {} moves, then {} in 20 minutes\n",
             100 * disk, 100 * busy, moves, later);
  EXPECT_LE(disk, 0.15);
  EXPECT_LE(busy, 0.15);
  EXPECT_LE(moves, 1.2 * 2'000);
  EXPECT_LT(later, 0.01 * 2'000 / 3);
}

TEST(Plan, nodes_of_different_sizes_get_equal_shares) {
  ModelCluster cluster({});
  add_nodes(cluster, 8, false);
  for (uint64_t n = 5; n <= 8; ++n) {
    cluster.node(NodeId(n)).cores = 2;
    cluster.node(NodeId(n)).disk_bytes *= 2;
  }
  add_ranges(cluster, 300, 8, 1);
  ASSERT_TRUE(cluster.settle(kHour));
  EXPECT_LE(deviation(cluster.disk_share()), 0.15);
  EXPECT_LE(deviation(cluster.busy()), 0.15);
}

TEST(Plan, zones_of_different_sizes_are_each_even) {
  ModelCluster cluster({});
  for (const char* zone : {"a", "b", "c", "b", "c", "c", "c"})
    cluster.add_node({fmt::format("zone={}", zone)});
  add_ranges(cluster, 300, 0, 1);
  ASSERT_TRUE(cluster.settle(kHour));
  const std::vector<double> share = cluster.disk_share();
  EXPECT_LE(deviation({share[0], 2 * share[1], 2 * share[3], 4 * share[2], 4 * share[4],
                       4 * share[5], 4 * share[6]}),
            0.15);
}

TEST(Plan, groups_come_together_spread_as_wholes_and_rest_under_noise) {
  constexpr uint64_t kGroups = 30, kRanges = 4 * kGroups;
  for (const bool zones : {false, true}) {
    ModelCluster cluster({.noise = 0.3, .late = 0.3, .failing = 0.05});
    add_nodes(cluster, 9, zones);
    add_ranges(cluster, kRanges, 6, 1);
    for (uint64_t i = 0; i < kRanges; ++i) {
      RangeState& range = cluster.range(RangeId(1 + i));
      range.group = RangeId(1 + i % kGroups);
      range.leaseholder = NodeId(1 + i / kGroups % 3);
    }
    cluster.replace_allocator();
    cluster.run(20 * kMinute);
    const size_t moves = cluster.take_counts().replica_moves;
    cluster.run(20 * kMinute);
    const size_t later = cluster.take_counts().moved.size();
    const double busy = deviation(cluster.busy());
    fmt::print("groups: processor {:.1f} %, {} moves, then {} in 20 minutes\n", 100 * busy, moves,
               later);
    EXPECT_LE(busy, 0.25);  // a node leads only three or four groups
    EXPECT_LE(later, kRanges / kGroups);
    for (const RangeState& range : cluster.truth().ranges)
      EXPECT_EQ(range.leaseholder, cluster.range(range.group).leaseholder);
  }
}

TEST(Plan, indivisible_groups_spread_evenly_over_nodes_that_are_not_busy_and_rest_under_noise) {
  constexpr uint64_t kGroups = 9, kRanges = 8 * kGroups;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    ModelCluster cluster({.seed = seed, .noise = 0.15, .late = 0.3, .failing = 0.05});
    add_nodes(cluster, 3, false);
    for (uint64_t i = 0; i < kRanges; ++i) {
      // The first node is 40 % busy.
      RangeState& range = cluster.range(cluster.add_range(
          {NodeId(1), NodeId(2), NodeId(3)}, kRangeBytes, 0.3 / kRanges, 0.1 / kRanges));
      range.group = RangeId(1 + i % kGroups);
      range.indivisible = true;
    }
    cluster.run(3 * kMinute);
    EXPECT_LE(deviation(cluster.busy()), 0.2);  // one group more than its share
    cluster.take_counts();
    cluster.run(30 * kMinute);
    EXPECT_LE(cluster.take_counts().lease_transfers, kRanges / kGroups);
  }
}

TEST(Plan, a_quiet_cluster_keeps_its_leases_together) {
  ModelCluster cluster({.noise = 0.5});
  add_nodes(cluster, 3, false);
  add_ranges(cluster, 100, 0.55, 1);  // the first node is about 40 % busy
  cluster.run(10 * kMinute);
  EXPECT_EQ(cluster.take_counts().lease_transfers, 0u);
}

TEST(Plan, new_nodes_replace_all_old_ones_and_no_zone_ever_has_two_voters) {
  ModelCluster cluster({.late = 0.3, .failing = 0.05, .places_suffice = true});
  add_nodes(cluster, 6, true);
  add_ranges(cluster, 60, 1, 1);
  for (uint64_t n = 1; n <= 3; ++n) cluster.node(NodeId(n)).leaving = true;
  for (int minute = 0; minute < 5; ++minute) {
    cluster.run(kMinute);
    cluster.replace_allocator();
  }
  ASSERT_TRUE(cluster.settle(kHour));
  const std::vector<double> share = cluster.disk_share();
  EXPECT_EQ(share[0] + share[1] + share[2], 0);
  EXPECT_EQ(cluster.take_counts().replica_moves, 180u);
}

TEST(Plan, nearly_idle_leases_do_not_go_to_and_fro) {
  ModelCluster cluster({});
  add_nodes(cluster, 3, false);
  cluster.node(NodeId(1)).own_load.steady = 1;
  cluster.node(NodeId(3)).own_load.steady = 0.4;
  for (int i = 0; i < 3'000; ++i) cluster.add_range({NodeId(2), NodeId(1), NodeId(3)}, 0, 0.00009);
  cluster.run(5 * kMinute);  // for the averages
  EXPECT_TRUE(cluster.settle(5 * kMinute));
}

TEST(Plan, idle_leases_leave_a_node_that_has_too_many) {
  ModelCluster cluster({.late = 0.3});
  add_nodes(cluster, 3, false);
  add_ranges(cluster, 3'000, 0, 1);
  ASSERT_TRUE(cluster.settle(kHour));
  EXPECT_EQ(std::ranges::count(cluster.truth().ranges, NodeId(1), &RangeState::leaseholder), 1'500);
  EXPECT_EQ(cluster.take_counts().lease_transfers, 1'500u);
}

TEST(Plan, a_full_disk_sheds_no_more_than_it_must) {
  ModelCluster cluster({.late = 0.3});
  add_nodes(cluster, 4, false);
  for (uint64_t i = 0; i < 100; ++i)
    cluster.add_range({NodeId(1 + i % 4), NodeId(1 + (i + 1) % 4), NodeId(1 + (i + 2) % 4)},
                      kRangeBytes);
  cluster.node(NodeId(2)).other_bytes = ModelCluster::kDiskBytes / 10 * 9 - 50 * kRangeBytes - 1;
  ASSERT_TRUE(cluster.settle(kHour));
  EXPECT_NEAR(cluster.disk_share()[1] * ModelCluster::kDiskBytes / kRangeBytes, 50, 0.01);
  EXPECT_LE(cluster.take_counts().replica_moves, 30u);  // 25 must, and a few even out the others
}

// Joins, deaths, restarts, decommissions, damage and changes of load and allocator, all at once.
class RandomHistory {
 public:
  RandomHistory(uint64_t seed, size_t nodes, size_t ranges)
      : random_(seed), cluster_({.seed = seed, .late = 0.4, .failing = 0.1}) {
    tiers_ = random_.below(4);
    width_ = 2 + random_.below(3);
    for (size_t i = 0; i < nodes; ++i) join();
    for (size_t i = 0; i < ranges; ++i) {
      std::vector<NodeId> voters{any_node()};
      for (uint64_t more = random_.below(5); more > 0; --more) {
        const NodeId node = any_node();
        if (std::ranges::count(voters, node) == 0) voters.push_back(node);
      }
      const double load =
          random_.uniform() * static_cast<double>(nodes) / static_cast<double>(ranges);
      cluster_.add_range(voters, random_.below(2 * kRangeBytes), load, load / 10);
    }
  }

  void add_witnesses_and_read_replicas() {
    for (uint64_t n = 1 + random_.below(3); n > 0; --n) {
      join();
      cluster_.node(cluster_.truth().nodes.back().id).witness = true;
    }
    policy_.read_replicas = {"t0=0", "t1=1"};
    for (const RangeState& range : cluster_.truth().ranges)
      cluster_.range(range.id).policy = &policy_;
  }

  // Of about three ranges each. Some ranges get clients, which may draw a group apart.
  void form_groups() {
    const std::vector<RangeState>& ranges = cluster_.truth().ranges;
    for (const RangeState& range : ranges) {
      RangeState& member = cluster_.range(range.id);
      member.group = RangeId(random_.below(2 + ranges.size() / 3));
      member.gateway = any_node();
      member.gateway_share = random_.chance(0.5) ? random_.uniform() : 0;
    }
  }

  void run(int rounds) {
    for (int i = 0; i < rounds; ++i) {
      if (random_.chance(0.3)) disturb();
      cluster_.run(1);
    }
    for (const NodeState& node : cluster_.truth().nodes) {
      if (node.status != NodeStatus::kDead) cluster_.node(node.id).status = NodeStatus::kLive;
    }
    ASSERT_TRUE(cluster_.settle(kHour));
    for (const RangeState& range : cluster_.truth().ranges) {
      if (cluster_.has_quorum(range)) range.policy != nullptr ? check_roles(range) : check(range);
    }
  }

 private:
  NodeId any_node() { return NodeId(1 + random_.below(cluster_.truth().nodes.size())); }

  void join() {
    std::vector<std::string> locality;
    for (size_t tier = random_.chance(0.1) ? 1 : 0; tier < tiers_; ++tier)
      locality.push_back(fmt::format("t{}={}", tier, random_.below(width_)));
    NodeState& node = cluster_.node(cluster_.add_node(locality));
    node.cores = 1 + static_cast<double>(random_.below(2));
    node.disk_bytes *= 1 + random_.below(2);
  }

  void disturb() {
    NodeState& node = cluster_.node(any_node());
    RangeState& range = cluster_.range(RangeId(1 + random_.below(cluster_.truth().ranges.size())));
    switch (random_.below(13)) {
      case 0:
      case 1:
        return join();
      case 2:
        return cluster_.replace_allocator();
      case 3:
        node.leaving = !node.leaving;
        return;
      case 4:
        range.replicas[random_.below(range.replicas.size())].failed = true;
        return;
      case 5:
        range.voters_wanted = 1 + 2 * random_.below(4);
        return;
      case 6:
        range.gateway = node.id;
        range.gateway_share = random_.uniform();
        return;
      case 7:
        node.own_load.steady = random_.uniform() / 2;
        return;
      case 8:
        node.other_bytes = node.other_bytes > 0 ? 0 : node.disk_bytes / 100 * 95;
        return;
      default:
        if (node.status != NodeStatus::kDead)
          node.status = static_cast<NodeStatus>(random_.below(4));
    }
  }

  static bool usable(const NodeState& node) {
    return node.status != NodeStatus::kDead && !node.leaving && node.other_bytes == 0;
  }

  // For each tier, the widest first: how many of the range's other voters share it with `node`.
  std::vector<int> shared(const RangeState& range, const NodeState& node, NodeId without) {
    std::vector<int> out(tiers_);
    for (const ReplicaState& r : range.replicas) {
      const NodeState& other = cluster_.node(r.node);
      if (r.node == without || other.status == NodeStatus::kDead) continue;
      const auto end = std::ranges::mismatch(node.locality, other.locality).in1;
      for (ptrdiff_t tier = 0; tier < end - node.locality.begin(); ++tier) ++out[tier];
    }
    return out;
  }

  std::string describe(const RangeState& range) {
    std::string out = fmt::format("r{} wants {}, led by n{}:", range.id.value, range.voters_wanted,
                                  range.leaseholder.value);
    for (const ReplicaState& r : range.replicas) {
      const NodeState& node = cluster_.node(r.node);
      out += fmt::format(" n{}({}{}{})", r.node.value, fmt::join(node.locality, ","),
                         usable(node) ? "" : " goes", r.failed ? " failed" : "");
    }
    return out;
  }

  void check_roles(const RangeState& range) {
    SCOPED_TRACE(describe(range));
    size_t with_rows = 0, witnesses = 0, sound = 0;
    unsigned possible = 0, served = 0;
    for (const NodeState& node : cluster_.truth().nodes) {
      if (!usable(node)) continue;
      ++(node.witness ? witnesses : with_rows);
      if (!node.witness) possible |= policy_.read_localities(node.locality);
    }
    for (const ReplicaState& r : range.replicas) {
      const NodeState& node = cluster_.node(r.node);
      sound += r.votes() && !r.failed && node.status != NodeStatus::kDead;
      if (!node.witness) served |= policy_.read_localities(node.locality);
    }
    EXPECT_GE(sound, std::min(range.voters_wanted, voters_possible(with_rows, witnesses)));
    EXPECT_LE(sound, range.voters_wanted);
    EXPECT_EQ(possible & ~served, 0u);
  }

  // By trying all nodes, which plan() does not.
  void check(const RangeState& range) {
    SCOPED_TRACE(describe(range));
    EXPECT_LE(range.replicas.size(), range.voters_wanted);
    const auto free = std::ranges::count_if(cluster_.truth().nodes, [&](const NodeState& node) {
      if (!usable(node) || std::ranges::count(range.replicas, node.id, &ReplicaState::node) > 0)
        return false;
      for (const ReplicaState& r : range.replicas) {
        if (tiers_ == 0 ||
            shared(range, node, r.node) >= shared(range, cluster_.node(r.node), r.node))
          continue;
        ADD_FAILURE() << "n" << node.id.value << " is a better place than n" << r.node.value;
      }
      return true;
    });
    for (const ReplicaState& r : range.replicas) {
      EXPECT_EQ(r.role, ReplicaState::Role::kVoter);
      EXPECT_TRUE(free == 0 || (!r.failed && usable(cluster_.node(r.node))));
    }
    EXPECT_TRUE(free == 0 || range.replicas.size() == range.voters_wanted);
  }

  runtime::Random random_;
  ModelCluster cluster_;
  size_t tiers_, width_;
  Policy policy_;
};

TEST(Plan, random_clusters_are_mended_and_come_to_rest) {
  for (uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomHistory history(seed, 1 + seed % 16, 1 + seed % 61);
    if (seed % 3 == 0) history.form_groups();
    history.run(100);
  }
}

TEST(Plan, so_are_those_with_witnesses_and_read_replicas) {
  for (uint64_t seed = 1; seed <= 500 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomHistory history(seed, 1 + seed % 7, 1 + seed % 13);
    history.add_witnesses_and_read_replicas();
    history.run(static_cast<int>(seed % 100));
  }
}

TEST(Plan, random_policies_are_met_where_the_nodes_allow_it) {
  for (uint64_t seed = 1; seed <= 300 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    runtime::Random random(seed);
    const auto any = [&](std::string_view tier) {
      return fmt::format("{}={}", tier, random.below(4));
    };
    ModelCluster cluster({.seed = seed, .late = 0.3, .failing = 0.1});
    std::vector<Tiers> nodes(7 + random.below(10));
    for (Tiers& node : nodes) cluster.add_node(node = {any("region"), any("zone")});
    std::vector<Policy> policies(6);
    for (Policy& policy : policies) {
      policy.replicas = 1 + 2 * random.below(4);
      if (policy.replicas > 1) policy.survive = static_cast<Survival>(1 + random.below(4));
      if (random.chance(0.5)) policy.nodes = {any("region"), any("zone")};
      if (random.chance(0.5)) policy.leases = {any("zone"), any("region")};
      RangeState& range = cluster.range(
          cluster.add_range({NodeId(1), NodeId(2), NodeId(3)}, kRangeBytes, random.uniform()));
      range.policy = &policy;
      if (seed % 3 == 0) {
        range.group = RangeId(1 + range.id.value % 2);
        range.lease_load.steady /= 4;
      }
      range.voters_wanted = policy.replicas;
    }
    cluster.replace_allocator();
    ASSERT_TRUE(cluster.settle(kHour));
    for (const RangeState& range : cluster.truth().ranges) {
      const Policy& policy = *range.policy;
      EXPECT_EQ(range.replicas.size(), policy.replicas);
      if (!shortfall(policy, nodes).empty()) continue;
      std::vector<Tiers> voters;
      for (const ReplicaState& r : range.replicas) voters.push_back(cluster.node(r.node).locality);
      EXPECT_EQ(shortfall(policy, voters), "");
      EXPECT_TRUE(policy.replicas == 1 || survival_of(voters.size(), voters) >= policy.survive);
      EXPECT_TRUE(policy.leases.empty() ||
                  policy.preferences(cluster.node(range.leaseholder).locality) != 0);
    }
  }
}

TEST(Plan, so_is_one_of_two_thousand_nodes) { RandomHistory(2, 2'000, 3'000).run(30); }

}  // namespace
}  // namespace quorate::range::placement
