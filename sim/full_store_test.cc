// One full disk among three: ranges grow on without it, and it catches up (range/store/full_stores.h).
#include <gtest/gtest.h>

#include "sim/checkers/watch.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using runtime::SimCrash;
using storage::Space;

class FullStoreTest : public ClusterFixture {
 protected:
  static constexpr uint64_t kReserve = 1u << 20;
  void form(uint64_t seed) {
    SimCluster::Options options;
    options.nodes = 3;
    options.node.engine.disk_reserve_bytes = kReserve;
    options.node.engine.memtable_bytes = 1u << 20;
    options.node.engine.memtable_age = std::chrono::seconds(1);
    options.node.engine.log_retained_bytes = 1u << 20;
    options.node.engine.segment_bytes = size_t{256} << 10;
    options.node.upkeep.log_entries_kept = 50;
    options.node.engine.log_held_bytes = 0;
    ClusterFixture::form(seed, std::move(options));
  }
  // Its checkpoint has `left` to grow.
  void fill(size_t i, uint64_t left) {
    storage::MapCheckpointDisk& disk = cluster->checkpoint(i);
    disk.capacity = disk.synced->bytes + left;
    world->run_for(std::chrono::seconds(3));
  }
  void empty(size_t i) {
    cluster->checkpoint(i).capacity = storage::MapCheckpointDisk::kUsualCapacity;
  }
  Space space(size_t i) { return cluster->node(i)->store().engine().space(); }
  // Writes as much as a full store could not take, through all nodes.
  void grow(char value) {
    for (uint64_t i = 0; i < 3; ++i) {
      Status done = write_rows(i, 20 * i, 20 * i + 20, Bytes(20'000, value));
      ASSERT_TRUE(done.ok()) << cluster->host(i) << ": " << done.to_string();
    }
  }
};

TEST_F(FullStoreTest, the_others_go_on_for_long_and_it_catches_up) {
  for (uint64_t seed = 41; seed < 47; ++seed) {
    SCOPED_TRACE(seed);
    form(seed);
    // The one that leads, on which all leases stand in half of the seeds.
    size_t full = 0;
    ASSERT_NE(leader(RangeId(3), &full), nullptr);
    fill(full, kReserve * 3 / 4);
    EXPECT_EQ(space(full), Space::kLow);
    for (char round = 'a'; round < 'f'; ++round) {
      grow(round);
      world->run_for(std::chrono::seconds(4));
    }
    for (uint64_t r = 1; r <= 3; ++r) {
      size_t host = full;
      ASSERT_NE(leader(RangeId(r), &host), nullptr);
      EXPECT_NE(host, full) << "r" << r;
    }
    EXPECT_NE(space(full), Space::kPlenty);
    EXPECT_EQ(cluster->node(full)->store().health().to_string(), Status().to_string());
    empty(full);
    ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
    EXPECT_EQ(judge_agreement(*cluster), "");
    // It counts again.
    cluster->kill((full + 1) % 3, SimCrash::kPower);
    EXPECT_TRUE(write_rows(full, 0, 3, "last").ok());
  }
}

TEST_F(FullStoreTest, growth_is_refused_where_no_quorum_has_room_and_deleting_is_not) {
  form(51);
  ASSERT_TRUE(write_rows(0, 0, 20, Bytes(1000, 'x')).ok());
  size_t host = 0;
  ASSERT_NE(leader(RangeId(3), &host), nullptr);
  const size_t full = (host + 1) % 3, other = (host + 2) % 3;
  fill(full, kReserve * 3 / 4);
  EXPECT_TRUE(write_rows(host, 0, 1, "y").ok());
  cluster->kill(other, SimCrash::kProcess);
  world->run_for(std::chrono::seconds(5));
  Status refused = write_rows(host, 1, 2, "y");
  EXPECT_EQ(refused.sqlstate(), sqlstate::kDiskFull) << refused.to_string();
  EXPECT_TRUE(delete_rows(host, 2, 3).ok());
  cluster->start(other);
  world->run_for(std::chrono::seconds(5));
  EXPECT_TRUE(write_rows(host, 1, 2, "y").ok());
  fill(other, kReserve * 3 / 4);
  refused = write_rows(host, 1, 2, "y");
  EXPECT_EQ(refused.sqlstate(), sqlstate::kDiskFull) << refused.to_string();
  EXPECT_TRUE(delete_rows(host, 3, 4).ok());
  empty(full);
  world->run_for(std::chrono::seconds(3));
  EXPECT_TRUE(write_rows(host, 1, 2, "y").ok());
}

TEST_F(FullStoreTest, it_gets_what_makes_it_emptier) {
  form(61);
  ASSERT_TRUE(write_rows(0, 0, 200, Bytes(10'000, 'x')).ok());
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(30)), "");
  world->run_for(std::chrono::seconds(3));
  size_t host = 0;
  ASSERT_NE(leader(RangeId(3), &host), nullptr);
  const size_t full = (host + 1) % 3;
  fill(full, kReserve * 3 / 4);
  ASSERT_EQ(space(full), Space::kLow);
  ASSERT_TRUE(write_rows(host, 200, 230, Bytes(10'000, 'x')).ok());
  ASSERT_TRUE(delete_rows(host, 0, 220).ok());
  EXPECT_TRUE(
      world->run_until([&] { return space(full) == Space::kPlenty; }, std::chrono::minutes(3)));
  EXPECT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
}

}  // namespace
}  // namespace quorate::sim
