#include "range/upkeep/lease_balance.h"

#include <gtest/gtest.h>

#include "runtime/random.h"

namespace quorate::range {
namespace {

// Three nodes; all leases begin on the first.
struct LeasePlacement {
  explicit LeasePlacement(std::vector<double> l)
      : loads(std::move(l)), holders(loads.size(), NodeId(1)) {}
  std::map<NodeId, double> by_node() const {
    std::map<NodeId, double> sums{{NodeId(1), 0}, {NodeId(2), 0}, {NodeId(3), 0}};
    for (size_t i = 0; i < loads.size(); ++i) sums[holders[i]] += loads[i];
    return sums;
  }
  // All nodes decide at once, from the same figures. Returns the number of moves.
  size_t round() {
    std::vector<LeaseMove> moves;
    for (const auto& [node, own] : by_node()) {
      std::map<NodeId, double> others = by_node();
      others.erase(node);
      std::vector<MovableLease> leases;
      for (size_t i = 0; i < loads.size(); ++i) {
        if (holders[i] == node) leases.push_back({RangeId(i), loads[i], targets});
      }
      for (LeaseMove move : plan_lease_moves(own, others, leases, 2000)) moves.push_back(move);
    }
    for (const LeaseMove& move : moves) holders[move.range.value] = move.to;
    return moves.size();
  }
  std::vector<double> loads;
  std::vector<NodeId> holders;
  std::vector<NodeId> targets{NodeId(1), NodeId(2), NodeId(3)};
};

TEST(LeaseBalance, equal_ranges_spread_evenly) {
  LeasePlacement p(std::vector<double>(6, 3000));
  EXPECT_EQ(p.round(), 4u);
  for (const auto& [node, load] : p.by_node()) EXPECT_EQ(load, 6000);
  EXPECT_EQ(p.round(), 0u);
}

TEST(LeaseBalance, a_light_load_moves_nothing) {
  EXPECT_EQ(LeasePlacement(std::vector<double>(6, 300)).round(), 0u);
}

TEST(LeaseBalance, one_hot_range_stays_and_so_do_idle_ones) {
  EXPECT_EQ(LeasePlacement({50'000, 10, 0}).round(), 0u);
}

TEST(LeaseBalance, only_targets_with_a_known_load_get_leases) {
  LeasePlacement p(std::vector<double>(6, 3000));
  p.targets = {NodeId(3), NodeId(4)};
  EXPECT_EQ(p.round(), 2u);
  EXPECT_EQ(p.by_node().at(NodeId(3)), 6000);
}

TEST(LeaseBalance, noise_does_not_pass_an_odd_lease_around) {
  runtime::Random random(1);
  LeasePlacement p(std::vector<double>(4, 3000));
  EXPECT_EQ(p.round(), 2u);
  for (int i = 0; i < 1000; ++i) {
    for (double& load : p.loads) load = 2750 + 500 * random.uniform();
    ASSERT_EQ(p.round(), 0u);
  }
}

TEST(LeaseBalance, any_steady_load_settles) {
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    runtime::Random random(seed);
    LeasePlacement p(std::vector<double>(1 + random.below(40)));
    for (double& load : p.loads) load = 10'000 * random.uniform();
    for (NodeId& holder : p.holders) holder = NodeId(1 + random.below(1 + seed % 3));
    for (int i = 0; i < 5; ++i) p.round();
    ASSERT_EQ(p.round(), 0u) << seed;
  }
}

TEST(RequestRates, follow_the_load_and_forget_it) {
  RequestRates rates;
  for (int i = 0; i < 40; ++i) rates.add({{NodeId(1), 100}, {NodeId(2), 400}}, 0.5);
  EXPECT_NEAR(rates.total(), 1000, 1);
  EXPECT_NEAR(rates.top_share(), 0.8, 0.001);
  for (int i = 0; i < 60; ++i) rates.add({}, 0.5);
  EXPECT_EQ(rates.total(), 0);
  EXPECT_EQ(rates.top_share(), 0);
}

}  // namespace
}  // namespace quorate::range
