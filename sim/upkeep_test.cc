// Upkeep's queues on a whole node (range/upkeep/upkeep.h).
#include <gtest/gtest.h>

#include "range/keys.h"
#include "range/serve/commit_parts.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

class UpkeepTest : public ClusterFixture {
 protected:
  void form_one_node(range::Upkeep::Options upkeep) {
    SimCluster::Options options;
    options.nodes = 1;
    options.node.upkeep = upkeep;
    form(1, std::move(options));
  }
  range::Replica& replica(uint64_t id) { return *cluster->node(0)->store().find(RangeId(id)); }
};

TEST_F(UpkeepTest, a_slow_range_holds_up_no_other) {
  form_one_node({.step = std::chrono::milliseconds(100), .collect_every = std::chrono::seconds(1)});
  range::Replica &slow = replica(2), &other = replica(3);
  // Garbage collection waits for every latch on a transaction record.
  range::Latches& latches = slow.leaseholder()->parts().lease().latches;
  range::Latches::Guard guard = latches.enqueue(
      {range::Latch::key(range::LatchSpace::kRecords, range::LatchMode::kWrite, "k", Timestamp())});
  const Timestamp stuck = slow.gc_threshold();
  for (int round = 0; round < 5; ++round) {
    const Timestamp before = other.gc_threshold();
    world->run_for(std::chrono::milliseconds(1500));
    EXPECT_GT(other.gc_threshold(), before) << "round " << round;
  }
  EXPECT_EQ(slow.gc_threshold(), stuck);
  guard.release();
  world->run_for(std::chrono::milliseconds(1500));
  EXPECT_GT(slow.gc_threshold(), stuck);
}

TEST_F(UpkeepTest, a_split_reaches_the_directory_without_waiting_for_a_step) {
  form_one_node({.step = std::chrono::hours(1)});
  ASSERT_TRUE(cluster->run(0, replica(3).admin_split({row(5), RangeId(500)})).ok());
  world->run_for(std::chrono::seconds(1));
  const auto entry =
      cluster->run(0, cluster->node(0)->system().get(range::keys::directory_key(row(5))));
  ASSERT_TRUE(entry.ok()) << entry.status().to_string();
  EXPECT_EQ(entry->value, encode(replica(500).descriptor()));
}

}  // namespace
}  // namespace quorate::sim
