// Where a range of interleaved rows is cut when no key is given.
#include "base/ordered_encoding.h"
#include "range/interleaving.h"
#include "range/upkeep/splitter.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

namespace keys = range::keys;

// Without `rest`: where the rows of that prefix begin.
Bytes interleaved_key(int64_t prefix, BytesView rest = {}) {
  Bytes key = keys::interleaved_index_prefix(TableId(16384), IndexId(1),
                                             keys::group_number("g", keys::PrefixType::kInteger));
  key += '\x01';
  put_ordered_i64(prefix, key);
  return keys::stored_bound(key.append(rest));
}

class InterleavedSplitTest : public ClusterFixture {
 protected:
  // The middle of the rows is in the second prefix.
  void fill(size_t host, range::Replica* replica) {
    storage::WriteBatch rows;
    const Timestamp now = replica->clock().now();
    for (const auto& [prefix, count] : {std::pair(1, 20), std::pair(2, 80)}) {
      for (int n = 0; n < count; ++n)
        rows.put_version(interleaved_key(prefix, std::to_string(100 + n)), now, Bytes(100, 'v'));
    }
    range::Command command;
    command.operations = rows.bytes();
    ASSERT_TRUE(cluster->run(host, replica->propose(std::move(command))).ok());
    ASSERT_TRUE(cluster->run(host, replica->engine().checkpoint_now()).ok());
  }
  // Gives the start of the right half.
  Bytes split(RangeId range, RangeId right) {
    size_t host = 0;
    const auto led = [&] { return leader(range, &host) != nullptr; };
    if (!world->run_until(led, std::chrono::seconds(10))) return "no leaseholder";
    range::Replica* replica = leader(range, &host);
    const Status done = cluster->run(host, replica->admin_split({Bytes(), right}));
    return done.ok() ? replica->descriptor().span.end : done.to_string();
  }
};

TEST_F(InterleavedSplitTest, falls_between_prefixes_until_one_is_left) {
  form(1);
  size_t host = 0;
  range::Replica* replica = leader(RangeId(3), &host);
  ASSERT_NE(replica, nullptr);
  fill(host, replica);
  EXPECT_EQ(split(RangeId(3), RangeId(500)), interleaved_key(2));
  const Bytes inside = split(RangeId(500), RangeId(501));
  EXPECT_GT(inside, interleaved_key(2, "100"));
  EXPECT_LE(inside, interleaved_key(2, "179"));
}

TEST_F(InterleavedSplitTest, also_during_a_bulk_load) {
  SimCluster::Options options;
  options.node.txn.spill_bytes = options.node.txn.load_bytes_max = 1;
  form(1, std::move(options));
  size_t host = 0;
  range::Replica* replica = leader(RangeId(3), &host);
  fill(host, replica);
  node::KvNode& node = *cluster->node(host);
  const auto txn = node.txn().begin({});
  txn->begin_statement();
  ASSERT_TRUE(txn->load(interleaved_key(3, "row"), "value", true).ok());
  ASSERT_TRUE(cluster->run(host, txn->relieve()).ok());
  ASSERT_TRUE(cluster->run(host, txn->settle()).ok());
  ASSERT_GT(replica->leaseholder()->run_bytes(), 0u);
  ASSERT_TRUE(cluster
                  ->run(host, range::split_range(&node.store(), &node.router().system(),
                                                 replica->descriptor(), {}))
                  .ok());
  EXPECT_EQ(replica->descriptor().span.end, interleaved_key(2));
}

}  // namespace
}  // namespace quorate::sim
