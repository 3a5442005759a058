// A node with many ranges: they split without pauses, and an idle one costs no log entry and no
// tick, yet is not forgotten (docs/decisions/0036).
#include <gtest/gtest.h>

#include "node/cluster_view.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class ManyRangesTest : public ClusterFixture {
 protected:
  static constexpr std::chrono::seconds kUntilIdle{15};

  void form_quick(size_t nodes, range::Upkeep::Options upkeep = {}) {
    view_.reset();
    SimCluster::Options options;
    options.nodes = nodes;
    upkeep.history = upkeep.records = std::chrono::seconds(3);
    upkeep.collect_every = std::chrono::seconds(1);
    options.node.upkeep = upkeep;
    form(1, std::move(options));
    view_.emplace(*cluster->node(0));
  }
  // At rows [from, to), in one call.
  Status split(uint64_t from, uint64_t to) {
    std::vector<Bytes> keys;
    for (uint64_t n = from; n < to; ++n) keys.push_back(row(n));
    return cluster->run(0, view_->split_at(std::move(keys)));
  }
  range::Store& store(size_t node) { return cluster->node(node)->store(); }
  range::Replica& replica_of(uint64_t n, size_t node = 0) {
    return *store(node).find_by_key(row(n));
  }

 private:
  std::optional<node::ClusterView> view_;
};

TEST_F(ManyRangesTest, one_call_numbers_its_ranges_by_key_and_skips_borders) {
  form_quick(3);
  ASSERT_TRUE(split(1, 6).ok());
  ASSERT_TRUE(split(1, 6).ok());
  ASSERT_TRUE(split(6, 7).ok());
  for (uint64_t n = 1; n < 7; ++n) {
    EXPECT_EQ(replica_of(n).descriptor().span.start, row(n));
    EXPECT_EQ(replica_of(n).range(), RangeId(99 + n));
    EXPECT_NE(replica_of(n).leaseholder(), nullptr);
  }
}

// In the simulator's time. A follower that waits for a heartbeat adds a tick to each.
TEST_F(ManyRangesTest, a_chain_of_splits_waits_for_no_timer) {
  form_quick(3);
  constexpr int kSplits = 50;
  const runtime::Instant began = world->now();
  for (uint64_t n = 1; n <= kSplits; ++n) ASSERT_TRUE(split(n, n + 1).ok());
  EXPECT_LT((world->now() - began) / kSplits, std::chrono::milliseconds(20));
  EXPECT_EQ(cluster->wait_healthy(std::chrono::seconds(10)), "");
}

// A transfer takes at least 10 ms.
TEST_F(ManyRangesTest, a_drain_hands_leases_over_beside_each_other) {
  form_quick(3);
  ASSERT_TRUE(split(1, 200).ok());
  world->run_for(kUntilIdle);
  const runtime::Instant deadline = world->now() + std::chrono::seconds(1);
  ASSERT_TRUE(cluster->run(0, cluster->node(0)->drain(deadline)).ok());
  EXPECT_LT(world->now(), deadline);
}

TEST_F(ManyRangesTest, an_idle_range_is_collected_and_then_stands_still) {
  form_quick(3);
  ASSERT_TRUE(split(1, 4).ok());
  world->run_for(kUntilIdle);
  const LogIndex unwritten = replica_of(3).applied();
  ASSERT_TRUE(write_rows(0, 2, 3, "old").ok());
  ASSERT_TRUE(write_rows(0, 2, 3, "new").ok());
  const Timestamp written = cluster->node(0)->clock().now();
  world->run_for(kUntilIdle);
  EXPECT_GT(replica_of(2).gc_threshold(), written);
  EXPECT_FALSE(replica_of(2).leaseholder()->has_leftovers());
  const LogIndex collected = replica_of(2).applied();
  world->run_for(kUntilIdle);
  EXPECT_EQ(replica_of(2).applied(), collected);
  EXPECT_EQ(replica_of(3).applied(), unwritten);
  for (size_t node = 0; node < 3; ++node) EXPECT_TRUE(store(node).raft().awake().empty()) << node;
}

TEST_F(ManyRangesTest, a_dropped_table_is_cleared_from_idle_ranges_without_a_wait) {
  form_quick(1);
  ASSERT_TRUE(split(1, 10).ok());
  ASSERT_TRUE(write_rows(0, 0, 10, "x").ok());
  world->run_for(kUntilIdle);
  const Timestamp dropped = cluster->node(0)->clock().now();
  KeySpan rest{row(0), row(10)};
  EXPECT_EQ(cluster->run(0, cluster->node(0)->txn().clear(rest, dropped)).status().code(),
            StatusCode::kUnavailable);
  world->run_for(kUntilIdle);
  while (!rest.empty()) {
    Result<KeySpan> left = cluster->run(0, cluster->node(0)->txn().clear(rest, dropped));
    ASSERT_TRUE(left.ok()) << left.status().to_string();
    rest = std::move(*left);
  }
  EXPECT_EQ(*read_rows(0, 0, 10), Rows(10));
}

TEST_F(ManyRangesTest, an_idle_range_gets_one_entry_for_a_restarted_follower) {
  form_quick(3);
  ASSERT_TRUE(split(1, 4).ok());
  ASSERT_TRUE(write_rows(0, 0, 4, "x").ok());
  world->run_for(kUntilIdle);
  const LogIndex before = replica_of(2).applied();
  cluster->kill(2, runtime::SimCrash::kPower);
  cluster->start(2);
  world->run_for(kUntilIdle);
  EXPECT_EQ(replica_of(2, 2).applied(), before.next());
  EXPECT_EQ(cluster->unhealthy(), "");
  EXPECT_TRUE(store(2).raft().awake().empty());
}

TEST_F(ManyRangesTest, a_written_range_does_not_wait_for_its_turn) {
  form_quick(1, {.split_bytes = 20'000, .idle_ranges_a_step = 1});
  ASSERT_TRUE(split(1, 200).ok());
  world->run_for(kUntilIdle);
  const size_t before = store(0).replicas().size();
  for (int i = 0; i < 100 && store(0).replicas().size() == before; ++i) {
    ASSERT_TRUE(write_rows(0, 200 + i % 50, 201 + i % 50, Bytes(1000, 'x')).ok());
    world->run_for(std::chrono::milliseconds(50));
  }
  EXPECT_GT(store(0).replicas().size(), before);
}

TEST_F(ManyRangesTest, idle_ranges_replace_a_lost_replica_in_turn) {
  form_quick(4, {.replace_after = std::chrono::seconds(20), .idle_ranges_a_step = 2});
  ASSERT_TRUE(split(1, 20).ok());
  world->run_for(kUntilIdle);
  const size_t lost = store(1).replicas().empty() ? 2 : 1;
  const StoreId gone = store(lost).options().id;
  cluster->kill(lost, runtime::SimCrash::kPower);
  world->run_for(std::chrono::seconds(60));
  for (const auto& [range, replica] : store(0).replicas()) {
    EXPECT_EQ(replica->descriptor().replicas.size(), 3u) << range.value;
    EXPECT_EQ(replica->descriptor().find(gone), nullptr) << range.value;
  }
}

}  // namespace
}  // namespace quorate::sim
