// Samples of made-up commits go through the sampler and Affinity, and ranges are split as it asks.
#include "range/allocator/affinity.h"

#include <gtest/gtest.h>

#include "base/ordered_encoding.h"
#include "range/route/commit_sampler.h"
#include "range/route/row_lanes.h"
#include "runtime/random.h"

namespace quorate::range {
namespace {

class AffinityTest : public ::testing::Test {
 protected:
  // Tables 100 to 102 are keyed by tenant, unless a test says otherwise. Table 110 has no key.
  static constexpr uint64_t kOrders = 100, kLines = 101, kStock = 102, kItems = 103, kLog = 110;
  struct Commit {
    std::vector<Bytes> written, read;
    uint64_t gateway = 0;  // zero: any
  };

  AffinityTest() {
    options.lead_of_key = [](BytesView key) {
      constexpr size_t kThroughValue = 16;
      if (key.starts_with(index(kLog))) return KeyLead{.is_row_id = true};
      return KeyLead{key.size() >= kThroughValue ? kThroughValue : 0};
    };
    for (const uint64_t table : {kLines, kStock, kItems})
      starts.emplace(index(table), RangeId(table));
  }
  static Bytes index(uint64_t table) { return keys::index_prefix(TableId(table), IndexId(1)); }
  static Bytes row(uint64_t table, uint64_t tenant) {
    Bytes key = index(table) + '\x01';
    put_ordered_i64(static_cast<int64_t>(tenant), key);
    return key + "row";
  }
  Commit order_of(uint64_t tenant, uint64_t gateway = 0) {
    return {{row(kOrders, tenant), row(kLines, tenant), row(kLog, random.next() >> 1)},
            {row(kStock, tenant), row(kItems, random.below(100'000))},
            gateway};
  }
  RangeId range_at(BytesView key) const { return std::prev(starts.upper_bound(key))->second; }
  const placement::RangeState& state_at(BytesView key) const {
    return *std::ranges::find(state.ranges, range_at(key), &placement::RangeState::id);
  }
  size_t groups() const {
    std::set<RangeId> ids;
    for (const placement::RangeState& range : state.ranges)
      if (range.group) ids.insert(range.group);
    return ids.size();
  }

  // 500 commits a second, whose leases take half a core.
  void run(int seconds, const std::function<Commit()>& draw) {
    for (int round = 0; round < seconds / 2; ++round) {
      std::vector<CommitSampler> samplers(nodes);
      std::map<RangeId, double> touches;
      double all = 0;
      for (int i = 0; draw && i < 1'000; ++i) {
        const Commit commit = draw();
        std::vector<TouchedKey> keys;
        for (const Bytes& key : commit.written) keys.push_back({key, range_at(key)});
        for (const Bytes& key : commit.read) keys.push_back({key, RangeId()});
        for (const TouchedKey& touched : keys) ++touches[range_at(touched.key)], ++all;
        const size_t node = commit.gateway != 0 ? commit.gateway - 1 : random.below(nodes);
        samplers[node].note({random.next(), random.next()}, std::move(keys));
      }
      for (size_t i = 0; i < nodes; ++i)
        affinity->add(samplers[i].take(options.lead_of_key), NodeId(i + 1));
      affinity->age(options.round);
      for (auto& [range, count] : touches) count *= 0.5 / all;
      plan(touches);
    }
  }
  void plan(std::map<RangeId, double>& loads) {
    std::vector<KeySpan> spans;
    state = {};
    for (size_t i = 0; i < nodes; ++i) state.nodes.push_back({NodeId(i + 1)});
    for (const auto& [start, id] : starts) {
      if (!spans.empty()) spans.back().end = start;
      spans.push_back({start, {}});
      state.ranges.push_back({.id = id, .lease_load = {loads[id], loads[id]}});
    }
    std::vector<Affinity::RangeFacts> facts;
    for (size_t i = 0; i < spans.size(); ++i)
      facts.push_back({&spans[i], loads[state.ranges[i].id]});
    affinity->fill(state, facts);
    for (const placement::RangeState& range : state.ranges) {
      if (!state.balance_paused && !range.slice_border.empty())
        starts.emplace(range.slice_border, RangeId(++last_id));
    }
  }

  PlacementOptions options;
  size_t nodes = 3;
  std::optional<Affinity> affinity{std::in_place, options};
  runtime::Random random{1};
  std::map<Bytes, RangeId, std::less<>> starts{{Bytes(), RangeId(3)}};
  uint64_t last_id = 1'000;
  placement::ClusterState state;
};

TEST_F(AffinityTest, a_busy_family_is_cut_into_a_few_even_slices_that_are_groups) {
  const auto any_tenant = [this] { return order_of(random.below(1'000)); };
  run(120, any_tenant);
  EXPECT_EQ(groups(), 9u);
  for (uint64_t tenant = 0; tenant < 1'000; tenant += 10) {
    const placement::RangeState& orders = state_at(row(kOrders, tenant));
    EXPECT_TRUE(orders.indivisible && !orders.home);
    EXPECT_EQ(orders.group, state_at(row(kLines, tenant)).group);
    EXPECT_EQ(orders.group, state_at(row(kStock, tenant)).group) << "which is only read";
  }
  EXPECT_FALSE(state_at(row(kItems, 1)).group);
  EXPECT_EQ(range_at(row(kItems, 1)), range_at(row(kItems, 99'999)));
  const auto settled = starts;
  run(600, any_tenant);
  EXPECT_EQ(starts, settled);
}

TEST_F(AffinityTest, tenants_get_the_home_of_their_clients_and_keep_it_under_a_new_allocator) {
  const auto from_home = [this] {
    const uint64_t tenant = random.below(50);
    return order_of(tenant, random.chance(0.03) ? 0 : 1 + tenant % 3);
  };
  const auto expect_homes = [this] {
    for (uint64_t tenant = 0; tenant < 50; ++tenant)
      ASSERT_EQ(state_at(row(kLines, tenant)).home, NodeId(1 + tenant % 3)) << tenant;
  };
  run(90, from_home);
  expect_homes();
  const auto settled = starts;
  run(120, nullptr);
  expect_homes();
  affinity.emplace(options);
  for (int round = 0; round < 30; ++round) {
    run(2, from_home);
    if (!state.balance_paused) expect_homes();
  }
  EXPECT_FALSE(state.balance_paused);
  EXPECT_EQ(starts, settled);
}

TEST_F(AffinityTest, a_table_without_a_key_has_a_lane_on_each_node_while_it_is_used) {
  run(90, [this] { return order_of(random.below(1'000)); });
  EXPECT_EQ(affinity->laned_indexes(), std::vector{index(kLog)});
  RowLanes lanes;
  for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
    const int64_t id = lanes.next_id(node, NodeId(1), Timestamp::from_micros(uint64_t{1} << 51));
    EXPECT_EQ(state_at(row(kLog, static_cast<uint64_t>(id))).home, node);
  }
  run(700, nullptr);
  EXPECT_TRUE(affinity->laned_indexes().empty());
  EXPECT_EQ(groups(), 0u);
}

TEST_F(AffinityTest, nothing_is_cut_without_tenants_or_where_their_numbers_only_rise) {
  const auto whole = starts;
  run(120,
      [this] { return Commit{{row(kOrders, random.below(50)), row(kLines, random.below(50))}}; });
  uint64_t number = 0;
  run(120, [&] { return order_of(++number); });
  nodes = 1;
  run(120, [this] { return order_of(random.below(50)); });
  EXPECT_EQ(starts, whole);
}

TEST_F(AffinityTest, ranges_whose_commits_would_cross_nodes_stay_together_unless_there_are_many) {
  for (uint64_t value = 100; value < 1'000; value += 100) {
    starts.emplace(row(kOrders, value), RangeId(++last_id));
    starts.emplace(row(kLines, value), RangeId(++last_id));
  }
  const auto unrelated = [this] {
    return Commit{{row(kOrders, random.below(1'000)), row(kLines, random.below(1'000))},
                  {row(kItems, 1)}};
  };
  run(60, unrelated);
  EXPECT_EQ(groups(), 1u);
  EXPECT_EQ(std::ranges::count(state.ranges, true, &placement::RangeState::indivisible), 20);
  EXPECT_FALSE(state_at(row(kItems, 1)).group);
  nodes = 9;
  run(60, unrelated);
  EXPECT_EQ(groups(), 0u);
}

}  // namespace
}  // namespace quorate::range
