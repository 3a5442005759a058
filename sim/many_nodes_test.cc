// What more nodes cost (docs/sizing.md).
#include <gtest/gtest.h>

#include "node/cluster_view.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;

class ManyNodesTest : public ClusterFixture {
 protected:
  static constexpr uint64_t kRows = 250;

  struct Traffic {
    uint64_t bytes = 0, calls = 0, syncs = 0;
  };
  // Of each host, in a second.
  std::vector<Traffic> measure_traffic(uint64_t duration) {
    std::map<std::string, Traffic> sums;
    world->network().set_filter(
        [&](const std::string& from, const std::string&, runtime::Channel channel, Bytes& payload) {
          sums[from].bytes += payload.size();
          sums[from].calls += channel == runtime::Channel::kRpcRequest;
          return true;
        });
    for (const std::string& host : cluster->hosts())
      sums[host].syncs = world->machine(host).disk().syncs();
    world->run_for(seconds(duration));
    world->network().set_filter(nullptr);
    std::vector<Traffic> rates;
    for (const auto& [host, sum] : sums) {
      rates.push_back({sum.bytes / duration, sum.calls / duration,
                       (world->machine(host).disk().syncs() - sum.syncs) / duration});
    }
    return rates;
  }
  // As with so many ranges that any two nodes share one.
  void make_all_peers() {
    std::set<StoreId> all;
    for (size_t i = 0; i < cluster->size(); ++i) all.insert(store(i).options().id);
    for (size_t i = 0; i < cluster->size(); ++i) store(i).liveness().set_peers(all);
  }
  void split_every(uint64_t rows) {
    std::vector<Bytes> keys;
    for (uint64_t n = 0; n < kRows; n += rows) keys.push_back(row(n));
    for (size_t i = 0; i < cluster->size(); ++i) views.emplace_back(*cluster->node(i));
    ASSERT_TRUE(cluster->run(0, views[0].split_at(std::move(keys))).ok());
  }
  range::Store& store(size_t host) { return cluster->node(host)->store(); }

  std::deque<node::ClusterView> views;
};

TEST_F(ManyNodesTest, a_hundred_idle_nodes_cost_little) {
  form(1, {.make_node = make_sql_node});
  while (cluster->size() < 100) cluster->start(cluster->add_host());
  for (size_t i = 0; i < 100; ++i)
    ASSERT_TRUE(world->run_until([&] { return cluster->node(i) != nullptr; }, seconds(30)));
  world->run_for(seconds(3));
  make_all_peers();
  world->run_for(seconds(1));
  std::vector<Traffic> rates = measure_traffic(4);
  // The catalog's five voters work more: they log the renewals of all nodes' leases.
  const auto sixth_most = [&](uint64_t Traffic::* member, std::string_view name) {
    std::ranges::sort(rates, std::greater(), member);
    fmt::print("{} a second: {}, and {} at most\n", name, rates[5].*member, rates[0].*member);
    return rates[5].*member;
  };
  EXPECT_LT(sixth_most(&Traffic::bytes, "bytes"), 100'000u);
  EXPECT_LT(sixth_most(&Traffic::syncs, "syncs"), 30u);
  // Some simulated nodes go without notices, and so poll at the full rate.
  std::ranges::sort(rates, {}, &Traffic::calls);
  EXPECT_LT(rates[50].calls, 10u);

  size_t lost = 0;
  ASSERT_TRUE(write_rows(99, 0, 10, "x").ok());
  ASSERT_NE(leader(RangeId(3), &lost), nullptr);
  cluster->kill(lost, runtime::SimCrash::kPower);
  const Result<Rows> rows = read_rows((lost + 50) % 100, 0, 10);
  ASSERT_TRUE(rows.ok()) << rows.status().to_string();
  EXPECT_EQ(*rows, Rows(10, "x"));
}

TEST_F(ManyNodesTest, a_node_is_heard_of_through_others) {
  form(1, {.nodes = 12});
  world->run_for(seconds(2));
  // Only host 0 reaches host 10.
  std::vector<std::string> others = cluster->hosts();
  for (size_t i : {0, 10}) std::erase(others, cluster->host(i));
  world->network().partition({cluster->host(10)}, others);
  const NodeId far = cluster->node(11)->id();
  const auto is_silent = [&] { return !cluster->node(10)->cluster().alive(far); };
  const auto either_is_silent = [&] {
    return is_silent() || !cluster->node(11)->cluster().alive(cluster->node(10)->id());
  };
  EXPECT_FALSE(world->run_until(either_is_silent, seconds(60)));
  cluster->kill(11, runtime::SimCrash::kPower);
  EXPECT_TRUE(world->run_until(is_silent, seconds(6)));
}

TEST_F(ManyNodesTest, a_lost_node_wakes_only_its_own_ranges) {
  form(1, {.nodes = 6});
  split_every(10);
  world->run_for(seconds(200));
  const StoreId lost = store(1).options().id;
  views.clear();  // A view must not outlive its node.
  cluster->kill(1, runtime::SimCrash::kPower);
  std::set<RangeId> woken;
  (void)world->run_until(
      [&] {
        for (const auto& [range, group] : store(0).raft().awake()) woken.insert(range);
        return false;
      },
      seconds(5));
  std::set<bool> kinds;
  for (const auto& [range, replica] : store(0).replicas()) {
    if (range <= RangeId(3)) continue;
    const bool shared = replica->descriptor().find(lost) != nullptr;
    EXPECT_EQ(woken.contains(range), shared) << range.value;
    kinds.insert(shared);
  }
  EXPECT_EQ(kinds.size(), 2u);
}

TEST_F(ManyNodesTest, the_list_of_ranges_has_no_gap_while_they_split) {
  form(1);
  split_every(kRows);
  const auto split_all = [](node::ClusterView* view) -> runtime::Task<void> {
    for (uint64_t n = 1; n < 50; ++n) {
      std::vector<Bytes> keys(1, row(n));
      (void)co_await view->split_at(std::move(keys));
    }
  };
  cluster->spawn(0, split_all(&views[0]));
  while (store(0).replicas().size() < 50) {
    auto rows = cluster->run(1, views[1].ranges());
    ASSERT_TRUE(rows.ok());
    std::ranges::sort(*rows, {}, [](const sql::RangeRow& r) { return r.span.start; });
    Bytes next;
    for (const sql::RangeRow& r : *rows) ASSERT_EQ(r.span.start, std::exchange(next, r.span.end));
    ASSERT_EQ(next, "");
  }
}

}  // namespace
}  // namespace quorate::sim
