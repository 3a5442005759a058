// Nodes whose clocks go beyond the bound (range/cluster/clock_watch.h), one at a time: what whoever asks
// them is told, and how soon they serve again.
#include <gtest/gtest.h>

#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class ClockTest : public ClusterFixture {
 protected:
  runtime::SimClock& clock_of(size_t i) { return cluster->machine(i).clock(); }
  // What a read of row 1 through the node gives: its value, or why not.
  std::string read_through(size_t i) {
    Result<Rows> got = read_rows(i, 1, 2);
    if (!got.ok()) return std::string(got.status().sqlstate().view());
    return std::string(got->front().value_or("nothing"));
  }
  void write(size_t i, Bytes value) {
    Status written = write_rows(i, 1, 2, std::move(value));
    ASSERT_TRUE(written.ok()) << written.to_string();
  }
  size_t leading() {
    size_t host = 0;
    (void)leader(RangeId(3), &host);
    return host;
  }
};

TEST_F(ClockTest, a_clock_that_is_set_back_is_refused_until_it_is_right) {
  form(1);
  write(0, "old");
  const size_t wrong = (leading() + 1) % 3, right = (wrong + 1) % 3;
  clock_of(wrong).step(-3'000'000);
  write(right, "new");
  // Right by its steady clock, until it has looked at the other.
  EXPECT_EQ(read_through(wrong), "new");
  world->run_for(milliseconds(200));
  EXPECT_EQ(read_through(wrong), "57P03");
  EXPECT_FALSE(cluster->node(wrong)->clock().standing().ok());
  world->run_for(seconds(5));
  EXPECT_EQ(read_through(wrong), "57P03");
  EXPECT_EQ(read_through(right), "new");
  clock_of(wrong).set_offset(0);
  world->run_for(milliseconds(500));
  EXPECT_EQ(read_through(wrong), "new");
  EXPECT_TRUE(cluster->node(wrong)->clock().standing().ok());
}

TEST_F(ClockTest, a_leaseholder_that_stood_still_with_its_clock_serves_nothing_old) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    form(seed);
    write(0, "old");
    const size_t stopped = leading(), other = (stopped + 1) % 3;
    cluster->env(stopped).executor().pause();
    world->run_for(seconds(6));
    write(other, "new");
    clock_of(stopped).step(-6'000'000);
    cluster->env(stopped).executor().resume();
    const std::string got = read_through(stopped);
    EXPECT_TRUE(got == "new" || got == "57P03") << got;
  }
}

TEST_F(ClockTest, a_clock_that_was_ahead_for_a_moment_keeps_nobody_out) {
  form(2);
  write(0, "v");
  constexpr int64_t kHour = 3'600'000'000;
  clock_of(1).step(kHour);
  world->run_for(seconds(3));
  EXPECT_EQ(read_through(1), "57P03");
  EXPECT_EQ(read_through(0), "v");
  clock_of(1).step(-kHour);
  world->run_for(milliseconds(500));
  EXPECT_EQ(read_through(1), "v");
  // Nor after a restart, also one that was tried meanwhile.
  clock_of(1).step(kHour);
  cluster->kill(1, runtime::SimCrash::kProcess);
  cluster->start(1);
  world->run_for(seconds(3));
  EXPECT_EQ(cluster->node(1), nullptr);
  clock_of(1).step(-kHour);
  EXPECT_EQ(cluster->wait_healthy(seconds(10)), "");
  write(1, "w");
  EXPECT_EQ(read_through(1), "w");
}

TEST_F(ClockTest, a_node_ends_whose_clock_stays_wrong) {
  SimCluster::Options options;
  options.node.clock_patience = seconds(10);
  form(3, options);
  const uint64_t incarnation = cluster->incarnation(2);
  clock_of(2).step(-2'000'000);
  world->run_for(seconds(9));
  EXPECT_EQ(cluster->incarnation(2), incarnation);
  world->run_for(seconds(3));
  EXPECT_GT(cluster->incarnation(2), incarnation);
  EXPECT_EQ(cluster->node(2), nullptr);
  clock_of(2).set_offset(0);
  EXPECT_EQ(cluster->wait_healthy(seconds(20)), "");
}

// The others go on as if nothing were, but for the moment in which they ask each other.
TEST_F(ClockTest, who_is_right_goes_on) {
  form(4);
  const size_t wrong = (leading() + 1) % 3;
  clock_of(wrong).step(20'000'000);
  for (int n = 0; n < 50; ++n) {
    const runtime::Instant began = world->now();
    write(leading(), "v" + std::to_string(n));
    EXPECT_LT(world->now() - began, milliseconds(500)) << n;
    world->run_for(milliseconds(100));
  }
}

TEST_F(ClockTest, a_node_alone_goes_by_its_clock) {
  SimCluster::Options options;
  options.nodes = 1;
  options.node.upkeep.replicas = 1;
  form(5, options);
  write(0, "v");
  clock_of(0).step(-10'000'000);
  EXPECT_EQ(read_through(0), "v");
  clock_of(0).step(3'600'000'000);
  write(0, "w");
  EXPECT_EQ(read_through(0), "w");
}

}  // namespace
}  // namespace quorate::sim
