// Restarts keep every quorum, even if whoever orders them does not wait.
#include "node/rolling_restart.h"

#include <gtest/gtest.h>

#include "range/wire/rpc_methods.h"
#include "runtime/rpc_frames.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

runtime::Task<void> note_when_dispensable(node::KvNode* node, runtime::Instant deadline,
                                          bool* goes) {
  (void)co_await node::wait_until_dispensable(node, deadline);
  *goes = true;
}

class RollingRestartTest : public ClusterFixture {
 protected:
  static constexpr std::chrono::seconds kGrace{60};

  void begin(uint64_t seed = 1) {
    SimCluster::Options options;
    options.make_node = make_one_reactor_sql_node;
    form(seed, std::move(options));
    goes = {};
    pass(3);
  }
  void pass(int seconds) { world->run_for(std::chrono::seconds(seconds)); }
  void tell_to_stop(size_t host) {
    cluster->spawn(host,
                   note_when_dispensable(cluster->node(host), world->now() + kGrace, &goes[host]));
  }

  std::array<bool, 3> goes{};
};

TEST_F(RollingRestartTest, of_two_nodes_that_are_told_together_one_waits_for_the_other) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    begin(seed);
    tell_to_stop(1);
    tell_to_stop(2);
    pass(5);
    ASSERT_NE(goes[1], goes[2]);
    const size_t first = goes[1] ? 1 : 2, second = 3 - first;
    cluster->kill(first, runtime::SimCrash::kProcess);
    pass(5);
    EXPECT_FALSE(goes[second]);
    cluster->start(first);
    pass(8);
    EXPECT_TRUE(goes[second]);
  }
}

TEST_F(RollingRestartTest, a_node_that_is_needed_uses_all_of_its_grace) {
  begin();
  cluster->kill(2, runtime::SimCrash::kProcess);
  pass(1);
  tell_to_stop(1);
  pass(kGrace.count() - 1);
  EXPECT_FALSE(goes[1]);
  pass(2);
  EXPECT_TRUE(goes[1]);
}

TEST_F(RollingRestartTest, nobody_waits_when_all_are_told_to_stop) {
  begin();
  for (size_t host = 0; host < 3; ++host) tell_to_stop(host);
  pass(1);
  EXPECT_EQ(goes, (std::array{true, true, true}));
}

TEST_F(RollingRestartTest, a_node_that_stops_last_does_not_wait_for_one_that_has_just_exited) {
  begin();
  tell_to_stop(0);
  pass(1);
  cluster->kill(0, runtime::SimCrash::kProcess);
  pass(1);
  tell_to_stop(1);
  tell_to_stop(2);
  pass(1);
  EXPECT_EQ(goes, (std::array{true, true, true}));
}

TEST_F(RollingRestartTest, the_relay_between_the_others_waits) {
  begin();
  world->network().cut(cluster->host(0), cluster->host(1));
  pass(4);
  tell_to_stop(2);
  pass(10);
  EXPECT_FALSE(goes[2]);
  world->network().heal_all();
  pass(3);
  EXPECT_TRUE(goes[2]);
}

TEST_F(RollingRestartTest, a_node_that_has_just_gone_silent_does_not_count) {
  begin();
  cluster->env(1).executor().pause_for(std::chrono::seconds(10));
  tell_to_stop(2);
  pass(9);
  EXPECT_FALSE(goes[2]);
  pass(6);
  EXPECT_TRUE(goes[2]);
}

TEST_F(RollingRestartTest, a_node_that_gets_no_answers_has_not_caught_up) {
  begin();
  cluster->kill(2, runtime::SimCrash::kProcess);
  pass(4);
  ASSERT_TRUE(write_rows(0, 0, 10, "missed").ok());
  world->network().set_filter([late = cluster->host(2)](const std::string&, const std::string& to,
                                                        runtime::Channel channel, Bytes& frame) {
    runtime::RpcRequestFrame request;
    const bool asks_for_status = channel == runtime::Channel::kRpcRequest &&
                                 proto::decode(frame, request).ok() &&
                                 request.method == range::Method::kRangeStatus;
    return !asks_for_status && (to != late || channel != runtime::Channel::kRaft);
  });
  cluster->start(2);
  pass(20);
  ASSERT_NE(cluster->node(2), nullptr);
  EXPECT_TRUE(cluster->node(2)->is_catching_up());
}

TEST_F(RollingRestartTest, a_node_counts_only_when_it_has_caught_up) {
  begin();
  cluster->kill(2, runtime::SimCrash::kProcess);
  pass(4);
  ASSERT_TRUE(write_rows(0, 0, 10, "missed").ok());
  world->network().set_filter([late = cluster->host(2)](const std::string&, const std::string& to,
                                                        runtime::Channel channel, Bytes&) {
    // The others may relay for a moment after its start.
    return to != late ||
           (channel != runtime::Channel::kRaft && channel != runtime::Channel::kRelay);
  });
  cluster->start(2);
  tell_to_stop(1);
  pass(10);
  ASSERT_NE(cluster->node(2), nullptr);
  EXPECT_TRUE(cluster->node(2)->is_catching_up());
  EXPECT_FALSE(goes[1]);
  world->network().set_filter(nullptr);
  pass(5);
  EXPECT_FALSE(cluster->node(2)->is_catching_up());
  EXPECT_TRUE(goes[1]);
}

}  // namespace
}  // namespace quorate::sim
