// A store whose checkpoint can't be read any more: the node takes another place in its cluster, and
// what the old one held is made anew from its peers.
#include <gtest/gtest.h>

#include "range/wire/placement_messages.h"
#include "range/wire/rpc_methods.h"
#include "sim/checkers/watch.h"
#include "sim/testing/cluster_fixture.h"
#include "storage/damage.h"

namespace quorate::sim {
namespace {

using runtime::SimCrash;

class DamagedStoreTest : public ClusterFixture {
 protected:
  // As storage/lmdb/lmdb_guard does it.
  void damage(size_t i) {
    cluster->kill(i, SimCrash::kProcess);
    const std::string file =
        cluster->options().node.engine.directory + "/" + std::string(storage::kDamageFile);
    cluster->machine(i).disk().replace_file(file, "data.mdb can't be read at byte 4096\n\n\n");
  }
  SimCluster::Options nodes(size_t n) {
    SimCluster::Options options;
    options.nodes = n;
    return options;
  }
};

TEST_F(DamagedStoreTest, its_replicas_are_made_anew_under_another_name) {
  form(31, nodes(3));
  ASSERT_TRUE(write_rows(0, 0, 10, "before").ok());
  damage(0);  // the first node, which must not make another cluster
  ASSERT_TRUE(write_rows(1, 0, 10, "after").ok());
  cluster->start(0);
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_EQ(cluster->node(0)->id(), NodeId(4));
  EXPECT_EQ(cluster->node(0)->identity().cluster, cluster->node(1)->identity().cluster);
  // A second node may fail once the new replicas vote in place of the old ones.
  world->run_for(std::chrono::seconds(5));
  cluster->kill(1, SimCrash::kPower);
  Result<Rows> rows = read_rows(0, 0, 10);
  ASSERT_TRUE(rows.ok()) << rows.status().to_string();
  for (const auto& r : *rows) EXPECT_EQ(r, "after");
  // The mark went with the old store.
  cluster->start(1);
  cluster->kill(0, SimCrash::kProcess);
  cluster->start(0);
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_EQ(cluster->node(0)->id(), NodeId(4));
  EXPECT_EQ(judge_agreement(*cluster), "");
}

TEST_F(DamagedStoreTest, it_stays_where_the_others_are_no_quorum) {
  form(33, nodes(3));
  ASSERT_TRUE(write_rows(0, 0, 10, "kept").ok());
  cluster->kill(2, SimCrash::kProcess);
  damage(1);
  cluster->start(1);
  world->run_for(std::chrono::seconds(30));
  EXPECT_EQ(cluster->node(1), nullptr);
  const std::vector<std::string> left = cluster->machine(1).disk().paths();
  EXPECT_TRUE(std::any_of(left.begin(), left.end(),
                          [](const std::string& p) { return p.find("/log/") != p.npos; }));
  cluster->start(2);
  ASSERT_EQ(cluster->wait_healthy(std::chrono::seconds(60)), "");
  EXPECT_GT(cluster->node(1)->id(), NodeId(3));
}

TEST_F(DamagedStoreTest, a_leaseholder_with_damaged_rows_removes_no_sound_replica) {
  form(34, nodes(3));
  range::Store& store = cluster->node(0)->store();
  const range::Replica& replica = *store.find(RangeId(3));
  store.kept_damaged()[replica.range()] = replica.id();
  using range::placement::Order;
  const Order order{Order::Kind::kRemove, replica.range(), replica.descriptor().generation,
                    NodeId(2)};
  const Result<Bytes> answer =
      cluster->run(0, store.rpc().call_own(range::Method::kOrder, proto::encode(order)));
  EXPECT_EQ(answer.status().message(), "the replica on n2 is needed: rows are damaged on n1");
}

}  // namespace
}  // namespace quorate::sim
