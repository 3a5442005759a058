// Two nodes with rows and a witness (range/store/witness.h).
#include "range/store/witness.h"

#include <gtest/gtest.h>

#include "node/range_statuses.h"
#include "sim/checkers/watch.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;

class WitnessTest : public ClusterFixture {
 protected:
  static constexpr RangeId kRange{3};
  static constexpr size_t kWitness = 2;

  // Host 1 misses these rows, and is still down.
  void write_without_follower(const Bytes& value, size_t log_held_bytes = 0) {
    SimCluster::Options options{.witnesses = {kWitness}};
    options.node.engine.segment_bytes = 128u << 10;
    options.node.engine.log_retained_bytes = 1u << 20;
    options.node.engine.log_held_bytes = log_held_bytes;
    options.node.upkeep.log_entries_kept = 10;
    options.node.engine.memtable_age = seconds(1);
    options.node.upkeep.placement.restart_grace = {};
    form(1, std::move(options));
    cluster->kill(1, runtime::SimCrash::kPower);
    world->run_for(seconds(5));
    ASSERT_TRUE(write_rows(0, 0, 100, value).ok());
    world->run_for(seconds(5));
  }
  // Host 0 finds an old version of row 200 damaged. Then host 1 misses these rows, and returns.
  void write_on_damaged_replica(const Bytes& value) {
    write_without_follower("first");
    cluster->start(1);
    ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
    for (const char* version : {"old", "new"}) ASSERT_TRUE(write_rows(0, 200, 201, version).ok());
    world->run_for(seconds(3));
    cluster->kill(1, runtime::SimCrash::kProcess);
    cluster->kill(0, runtime::SimCrash::kProcess);
    runtime::Random random(7);
    for (int i = 0; i < 21; ++i) ASSERT_TRUE(cluster->checkpoint(0).flip_random_bit(random, "h"));
    cluster->start(0);
    ASSERT_TRUE(world->run_until([this] { return is_damaged(); }, seconds(30)));
    ASSERT_TRUE(write_rows(0, 0, 50, value).ok());
    world->run_for(seconds(4));
    cluster->start(1);
    world->run_for(seconds(40));
  }
  bool is_damaged() {
    return cluster->node(0) != nullptr && cluster->node(0)->store().kept_damaged().contains(kRange);
  }
  void expect_rows(size_t host, const Bytes& value) {
    const Result<Rows> rows = read_rows(host, 0, 100);
    ASSERT_TRUE(rows.ok()) << rows.status().to_string();
    EXPECT_TRUE(*rows == Rows(100, value));
  }
  bool follower_is_stranded() {
    std::vector<range::RangeStatus> all = cluster->node(1)->store().status();
    std::ranges::copy(cluster->node(kWitness)->store().status(), std::back_inserter(all));
    const range::RangeDescriptor& d = cluster->node(kWitness)->store().find(kRange)->descriptor();
    return node::Stranded(all).is(d, *range::replica_on(d, cluster->node(1)->id()));
  }
};

TEST_F(WitnessTest, passes_on_what_only_it_and_a_lost_node_had) {
  write_without_follower("value");
  cluster->wipe(0);
  cluster->start(1);
  world->run_for(seconds(10));
  expect_rows(kWitness, "value");
  EXPECT_FALSE(follower_is_stranded());
  cluster->start(0);
  world->run_for(seconds(10));
  ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
  cluster->kill(1, runtime::SimCrash::kPower);
  expect_rows(0, "value");
  EXPECT_EQ(left_behind(*cluster), "");
}

// It can send no snapshot. Seen by `protect` 269092750.
TEST_F(WitnessTest, a_damaged_replica_keeps_its_log_for_the_other) {
  ASSERT_NO_FATAL_FAILURE(write_on_damaged_replica("value"));
  EXPECT_EQ(cluster->wait_healthy(seconds(60)), "");
  EXPECT_FALSE(is_damaged());
}

TEST_F(WitnessTest, a_damaged_replica_serves_on_if_the_other_is_behind_its_log) {
  const Bytes value(60'000, 'x');
  ASSERT_NO_FATAL_FAILURE(write_on_damaged_replica(value));
  EXPECT_TRUE(is_damaged());
  const Result<Rows> rows = read_rows(1, 0, 50);
  EXPECT_TRUE(rows.ok() && *rows == Rows(50, value));
}

TEST_F(WitnessTest, a_replica_behind_its_log_serves_nothing_until_the_other_returns) {
  const Bytes value(30'000, 'x');
  write_without_follower(value);
  EXPECT_FALSE(
      range::has_second_copy(*cluster->node(0)->store().find(kRange), cluster->node(0)->cluster()));
  cluster->kill(0, runtime::SimCrash::kPower);
  cluster->start(1);
  world->run_for(seconds(20));
  EXPECT_EQ(read_rows(1, 0, 1).status().code(), StatusCode::kUnavailable);
  EXPECT_TRUE(follower_is_stranded());
  cluster->start(0);
  ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
  EXPECT_TRUE(
      range::has_second_copy(*cluster->node(0)->store().find(kRange), cluster->node(0)->cluster()));
  cluster->kill(0, runtime::SimCrash::kPower);
  expect_rows(1, value);
}

TEST_F(WitnessTest, keeps_a_long_log_over_a_restart_and_until_the_replica_has_caught_up) {
  const Bytes value(30'000, 'x');
  write_without_follower(value, 10u << 20);
  cluster->kill(kWitness, runtime::SimCrash::kPower);
  cluster->start(kWitness);
  world->network().cut(cluster->host(0), cluster->host(1));
  cluster->start(1);
  world->run_for(seconds(5));
  cluster->wipe(0);
  world->run_for(seconds(10));
  expect_rows(1, value);
}

TEST_F(WitnessTest, keeps_what_a_live_replica_lacks_for_any_time) {
  const Bytes value(30'000, 'x');
  write_without_follower("old", 50u << 20);
  world->network().cut(cluster->host(0), cluster->host(1));
  cluster->start(1);
  world->run_for(seconds(150));
  ASSERT_TRUE(write_rows(0, 0, 100, value).ok());
  world->run_for(seconds(10));
  cluster->wipe(0);
  world->run_for(seconds(10));
  expect_rows(1, value);
}

TEST_F(WitnessTest, lets_its_log_go_once_both_replicas_have_it) {
  write_without_follower(Bytes(30'000, 'x'), 10u << 20);
  const storage::LogStore& log = cluster->node(kWitness)->store().engine().log();
  const LogIndex first = log.first_index(kRange);
  cluster->start(1);
  world->run_for(seconds(15));
  EXPECT_GT(log.first_index(kRange), first);
}

TEST_F(WitnessTest, a_full_disk_stops_growth_rather_than_leave_one_copy) {
  form(1, {.witnesses = {kWitness}});
  cluster->checkpoint(1).capacity = cluster->options().node.engine.disk_reserve_bytes * 3 / 4;
  world->run_for(seconds(3));
  EXPECT_EQ(write_rows(0, 0, 1, "value").code(), StatusCode::kResourceExhausted);
  cluster->kill(1, runtime::SimCrash::kPower);
  world->run_for(seconds(5));
  EXPECT_TRUE(write_rows(0, 0, 1, "value").ok());
}

TEST_F(WitnessTest, a_new_one_gets_no_rows) {
  write_without_follower(Bytes(10'000, 'x'));
  cluster->start(1);
  ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
  cluster->wipe(kWitness);
  cluster->start(kWitness);
  world->run_for(seconds(10));
  ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
  EXPECT_EQ(cluster->node(kWitness)->store().find(kRange)->descriptor().witnesses(), 1u);
  EXPECT_EQ(left_behind(*cluster), "");
}

}  // namespace
}  // namespace quorate::sim
