// Clients do not notice a lease transfer, however long it takes.
#include <gtest/gtest.h>

#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using LeaseTransferTest = ClusterFixture;

runtime::Task<void> transfer_to(range::Replica* replica, NodeId to) {
  (void)co_await replica->transfer_lease(to);
}

// The target lacks an entry and hears nothing, so the leader refuses proposals until it gives up.
TEST_F(LeaseTransferTest, a_commit_waits_for_a_slow_transfer) {
  SimCluster::Options options;
  options.nodes = 3;
  form(1, std::move(options));
  size_t host = 0;
  range::Replica* const replica = leader(RangeId(3), &host);
  ASSERT_NE(replica, nullptr);
  const size_t target = (host + 1) % 3;
  const NodeId to = cluster->node(target)->id();
  world->network().cut(cluster->host(host), cluster->host(target));
  ASSERT_TRUE(write_rows(host, 0, 1, "before").ok());
  cluster->spawn(host, transfer_to(replica, to));
  ASSERT_TRUE(
      world->run_until([&] { return replica->group().core().transferring_to() != ReplicaId(); },
                       std::chrono::milliseconds(10)));
  const Status written = write_rows(host, 0, 1, "during");
  EXPECT_TRUE(written.ok()) << written.to_string();
}

}  // namespace
}  // namespace quorate::sim
