// Nodes whose clocks go beyond the bound (range/cluster/clock_watch.h), alone or together: what whoever
// asks them is told, and how soon they serve again.
#include <gtest/gtest.h>

#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr int64_t kDay = 86'400'000'000;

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
  runtime::Hlc& hlc(size_t i) { return cluster->node(i)->clock(); }
  int64_t true_time() {
    return static_cast<int64_t>(clock_of(0).wall_micros()) - clock_of(0).offset_micros();
  }
  void set_clocks(int64_t offset) {
    for (size_t i = 0; i < cluster->size(); ++i) clock_of(i).set_offset(offset);
  }
  void restart(size_t i) {
    cluster->kill(i, runtime::SimCrash::kProcess);
    cluster->start(i);
  }
  void restart_all() {
    for (size_t i = 0; i < cluster->size(); ++i) restart(i);
  }
  // Within ten seconds each node goes by its wall clock, and its writes are read through the next.
  void expect_service() {
    const runtime::Instant began = world->now();
    const auto serve = [this] {
      for (size_t i = 0; i < cluster->size(); ++i) {
        if (cluster->node(i) == nullptr || !hlc(i).trusted()) return false;
        if (hlc(i).adopted_wall_micros() != static_cast<int64_t>(clock_of(i).wall_micros()))
          return false;
      }
      return true;
    };
    ASSERT_TRUE(world->run_until(serve, seconds(10)));
    for (size_t i = 0; i < cluster->size(); ++i) {
      const Bytes value = std::to_string(world->now().since_start.count());
      write(i, value);
      EXPECT_EQ(read_through((i + 1) % cluster->size()), value);
    }
    EXPECT_LT(world->now() - began, seconds(10));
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

TEST_F(ClockTest, a_node_whose_clock_stays_wrong_waits_for_the_correction) {
  form(3);
  write(0, "v");
  const uint64_t incarnation = cluster->incarnation(2);
  clock_of(2).step(-2'000'000);
  world->run_for(seconds(70));
  EXPECT_EQ(read_through(2), "57P03");
  clock_of(2).set_offset(0);
  world->run_for(milliseconds(500));
  EXPECT_EQ(cluster->incarnation(2), incarnation);
  EXPECT_EQ(read_through(2), "v");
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

TEST_F(ClockTest, a_brief_jump_of_all_clocks_leaves_no_trace) {
  form(6);
  set_clocks(kDay);
  world->run_for(seconds(3));
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_FALSE(hlc(i).trouble().ok());
    EXPECT_EQ(hlc(i).adopted_wall_micros(), true_time());
  }
  set_clocks(0);
  expect_service();
  EXPECT_TRUE(hlc(0).offsets()->changes().empty());
}

TEST_F(ClockTest, a_lasting_jump_is_adopted_and_so_is_its_correction) {
  for (const int64_t error : {kDay, -kDay, 40'000 * kDay}) {
    form(7);
    set_clocks(error);
    expect_service();
    const Timestamp during = hlc(0).now();
    const int64_t really = true_time();
    EXPECT_NEAR(during.micros(), really, 1'000);
    set_clocks(0);
    expect_service();
    EXPECT_NEAR(hlc(1).offsets()->wall_micros(during), really, 1'000);
  }
}

TEST_F(ClockTest, a_wrong_time_that_was_stored_becomes_an_offset) {
  for (const size_t nodes : {1, 3}) {
    for (const int64_t error : {kDay, -kDay, 40'000 * kDay}) {
      SimCluster::Options options;
      options.nodes = options.node.upkeep.replicas = nodes;
      form(8, options);
      const Timestamp before = hlc(0).now();
      set_clocks(error);
      restart_all();
      expect_service();
      EXPECT_LT(hlc(0).offsets()->running_for(30'000'000, hlc(0).now()), before);
      const Timestamp during = hlc(0).now();
      set_clocks(0);
      restart_all();
      expect_service();
      EXPECT_GT(hlc(0).now(), during);
      // It is the offset on the disks that makes this start an ordinary one.
      const size_t changes = hlc(0).offsets()->changes().size();
      restart_all();
      expect_service();
      EXPECT_EQ(hlc(0).offsets()->changes().size(), changes);
    }
  }
}

TEST_F(ClockTest, the_cluster_leaps_to_a_time_that_one_node_stored_alone) {
  form(9);
  world->network().isolate(cluster->host(2));
  clock_of(2).step(kDay);
  restart(2);
  world->run_for(seconds(35));
  const Timestamp stored = cluster->whole_node(2)->kv().clock().peek();
  ASSERT_GT(stored.micros(), true_time() + kDay / 2);
  const Timestamp before = hlc(0).now();
  set_clocks(0);
  world->network().heal_all();
  const auto shows_wrong_time = [&] { return hlc(0).adopted_wall_micros() != true_time(); };
  EXPECT_FALSE(world->run_until(shows_wrong_time, seconds(1)));
  expect_service();
  EXPECT_GT(hlc(0).now(), stored);
  EXPECT_LT(hlc(0).offsets()->running_for(30'000'000, hlc(0).now()), before);
}

TEST_F(ClockTest, a_node_that_was_cut_off_learns_what_the_others_adopted) {
  form(10);
  world->network().isolate(cluster->host(2));
  for (size_t i = 0; i < 2; ++i) clock_of(i).step(-kDay);
  world->run_for(seconds(12));
  world->network().heal_all();
  world->run_for(seconds(2));
  EXPECT_EQ(read_through(2), "57P03");
  set_clocks(-kDay);
  expect_service();
}

// The others start a day ahead, where their promises to the leaseholder have long ended.
TEST_F(ClockTest, a_leap_does_not_end_the_lease_of_a_node_that_is_cut_off) {
  const auto has_two_leaseholders = [this](PlantedBugs planted) {
    SimCluster::Options options;
    options.node.planted = planted;
    options.node.liveness.support = seconds(4);
    form(11, options);
    const size_t old = leading();
    world->network().isolate(cluster->host(old));
    for (const size_t i : {(old + 1) % 3, (old + 2) % 3}) {
      clock_of(i).step(kDay);
      restart(i);
    }
    const auto holds = [this](size_t i) {
      node::KvNode* node = cluster->node(i);
      return node != nullptr && node->store().find(RangeId(3))->look_at_lease(Timestamp()).held;
    };
    EXPECT_TRUE(world->run_until([&] { return holds((old + 1) % 3) || holds((old + 2) % 3); },
                                 seconds(10)));
    return holds(old);
  };
  EXPECT_FALSE(has_two_leaseholders({}));
#ifdef QUORATE_PLANTED_BUGS
  EXPECT_TRUE(has_two_leaseholders(PlantedBugs::only("leap_ends_promises")));
#endif
}

// The previous release may come back, so nothing new is stored.
TEST_F(ClockTest, before_the_upgrade_is_finalized_timestamps_follow_a_lasting_jump) {
  SimCluster::Options options;
  options.binary = kPreviousBinary;
  form(12, options);
  set_clocks(kDay);
  world->run_for(seconds(3));
  set_clocks(0);
  expect_service();
  set_clocks(kDay);
  expect_service();
  EXPECT_NEAR(hlc(0).now().micros(), true_time() + kDay, 1'000);
  EXPECT_TRUE(hlc(0).offsets()->changes().empty());
}

}  // namespace
}  // namespace quorate::sim
