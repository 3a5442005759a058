// A drained node keeps no lease that another node can hold.
#include <gtest/gtest.h>

#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using DrainedNodeTest = ClusterFixture;

TEST_F(DrainedNodeTest, passes_on_the_leases_that_it_wins_in_a_failover) {
  form(1);
  for (const size_t host : {size_t{0}, size_t{1}}) {
    node::KvNode* node = cluster->node(host);
    const runtime::Instant deadline = node->env().executor->now() + std::chrono::seconds(10);
    ASSERT_TRUE(cluster->run(host, node->drain(deadline)).ok());
    world->run_for(std::chrono::seconds(2));
  }
  size_t at = 0;
  const auto is_led_by_third = [&] { return leader(RangeId(3), &at) != nullptr && at == 2; };
  ASSERT_TRUE(is_led_by_third());

  cluster->kill(2, runtime::SimCrash::kProcess);
  ASSERT_TRUE(world->run_until([&] { return leader(RangeId(3), &at) != nullptr; },
                               std::chrono::seconds(20)));
  cluster->start(2);
  EXPECT_TRUE(world->run_until(is_led_by_third, std::chrono::seconds(20)));
}

}  // namespace
}  // namespace quorate::sim
