// What the allocator makes of sampled commits (range/allocator/affinity.h), in whole clusters.
#include <gtest/gtest.h>

#include "base/ordered_encoding.h"
#include "range/interleaving.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;

class CommitGroupsTest : public ClusterFixture {
 protected:
  void form_with(runtime::Duration request_cost) {
    SimCluster::Options options;
    options.node.upkeep.placement.request_cost = request_cost;
    options.node.upkeep.placement.rest = seconds(3);
    form(1, std::move(options));
  }
  // About ten commits a second.
  static runtime::Task<void> write_on(node::KvNode* node, std::vector<Bytes> rows) {
    txn::ReadOptions locking;
    locking.lock = txn::LockMode::kExclusive;
    for (;;) {
      (void)co_await runtime::sleep_for(*node->env().executor, std::chrono::milliseconds(100));
      const auto txn = node->txn().begin({});
      txn->begin_statement();
      const auto read = co_await txn->get(rows, locking);
      if (!read.ok()) continue;
      for (size_t i = 0; i < rows.size(); ++i)
        EXPECT_TRUE(txn->put(rows[i], "value", range::kAllColumns, read->ts(i)).ok());
      (void)co_await txn->commit();
    }
  }
  static Bytes row_of_prefix(size_t prefix) {
    Bytes key = range::keys::interleaved_index_prefix(
        TableId(16384), IndexId(1),
        range::keys::group_number("g", range::keys::PrefixType::kInteger));
    key += '\x01';
    put_ordered_i64(static_cast<int64_t>(prefix), key);
    return range::keys::stored_key(key + "row");
  }
  bool leads(size_t host, BytesView key) {
    return cluster->node(host)->store().find_by_key(key)->leaseholder() != nullptr;
  }
  std::vector<std::string> reasons() {
    std::vector<std::string> out;
    for (size_t i = 0; i < cluster->size(); ++i) {
      for (const auto& move : cluster->node(i)->upkeep().orders().moves())
        out.push_back(move.order.reason);
    }
    return out;
  }
};

TEST_F(CommitGroupsTest, leases_that_commit_together_meet_and_stay) {
  form_with(std::chrono::milliseconds(1));
  const RangeId left(3), right(500);
  size_t host = 0;
  range::Replica* whole = leader(left, &host);
  ASSERT_TRUE(cluster->run(host, whole->admin_split({row(100), right})).ok());
  world->run_for(seconds(2));
  const NodeId other = cluster->node((host + 1) % 3)->store().options().node;
  ASSERT_TRUE(leads(host, row(100)));
  ASSERT_TRUE(cluster->run(host, leader(right, &host)->transfer_lease(other)).ok());
  world->run_for(seconds(10));
  ASSERT_FALSE(leads(host, row(100)));

  const size_t before = reasons().size();
  for (size_t i = 0; i < 3; ++i)
    cluster->spawn(i, write_on(cluster->node(i), {row(i), row(100 + i)}));
  world->run_for(seconds(30));
  EXPECT_TRUE(leads(host, row(0)) && leads(host, row(100)));
  EXPECT_EQ(std::ranges::count(reasons(), "it commits together with r3"), 1);
  EXPECT_EQ(reasons().size(), before + 1);
}

TEST_F(CommitGroupsTest, interleaved_prefixes_go_to_their_clients) {
  form_with(std::chrono::milliseconds(20));
  for (size_t i = 0; i < 3; ++i) cluster->spawn(i, write_on(cluster->node(i), {row_of_prefix(i)}));
  world->run_for(seconds(50));
  for (size_t i = 0; i < 3; ++i) EXPECT_TRUE(leads(i, row_of_prefix(i))) << i;
  EXPECT_GE(std::ranges::count(reasons(), "its tenants are placed separately"), 1);
}

}  // namespace
}  // namespace quorate::sim
