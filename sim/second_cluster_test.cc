// A member loses its disk and founds a new cluster at its old address. If it served, clients would
// write to an empty cluster beside the real one (safety: one-cluster).
#include <gtest/gtest.h>

#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class SecondClusterTest : public ClusterFixture {
 protected:
  bool serves_within(size_t host, runtime::Duration time) {
    constexpr runtime::Duration kLook = std::chrono::milliseconds(10);
    for (; time > runtime::Duration(0); time -= kLook) {
      world->run_for(kLook);
      if (cluster->node(host) != nullptr) return true;
    }
    return false;
  }
};

TEST_F(SecondClusterTest, it_stops_for_good_when_the_real_one_claims_its_address) {
  form(41);
  ASSERT_TRUE(write_rows(1, 0, 10, "kept").ok());
  const std::string real = cluster->node(1)->identity().cluster;
  cluster->wipe(0);
  cluster->start(0);
  cluster->whole_node(0)->kv().init_here();
  world->run_for(std::chrono::seconds(3));
  EXPECT_FALSE(serves_within(0, std::chrono::seconds(5)));

  // Its restarts do not serve either while nobody can repeat the claim.
  for (const size_t host : {1, 2}) cluster->kill(host, runtime::SimCrash::kProcess);
  EXPECT_FALSE(serves_within(0, std::chrono::seconds(20)));

  cluster->wipe(0);
  cluster->start_all();
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_EQ(cluster->node(0)->identity().cluster, real);
  const Result<Rows> rows = read_rows(0, 0, 10);
  ASSERT_TRUE(rows.ok()) << rows.status().to_string();
  EXPECT_EQ(*rows, Rows(10, Bytes("kept")));
}

}  // namespace
}  // namespace quorate::sim
