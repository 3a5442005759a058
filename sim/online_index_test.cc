// An index build holds no writer up for long, and fails none (safety: online-fill).
#include <gtest/gtest.h>

#include "check/index_beside_writers.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using OnlineIndexTest = ClusterFixture;

TEST_F(OnlineIndexTest, no_writer_waits_100_ms) {
  SimCluster::Options options;
  options.make_node = make_sql_node;
  form(1, options);
  world->run_for(std::chrono::seconds(2));
  const Result<std::string> wrong =
      cluster->run(0, check::index_beside_writers(&cluster->node(0)->env(), sql_addresses(*cluster),
                                                  std::chrono::milliseconds(100)));
  ASSERT_TRUE(wrong.ok()) << wrong.status().to_string();
  EXPECT_EQ(*wrong, "");
}

}  // namespace
}  // namespace quorate::sim
