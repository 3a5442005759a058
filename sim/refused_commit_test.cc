// A commit that was refused stays refused when the network delivers it again (safety: commit-once).
#include <gtest/gtest.h>

#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using RefusedCommitTest = ClusterFixture;

runtime::Task<Status> read_one_write_another(txn::Transaction* txn) {
  txn->begin_statement();
  const std::vector<Bytes> keys{row(1), row(2)};
  const txn::ReadOptions options;
  auto read = co_await txn->get(keys, options);
  CO_RETURN_IF_ERROR(read.status());
  co_return txn->put(keys[1], "refused", range::kAllColumns, read->ts(1));
}

TEST_F(RefusedCommitTest, a_late_duplicate_writes_nothing_though_its_reads_hold_again) {
  form(1);
  size_t host = 0;
  ASSERT_NE(leader(RangeId(3), &host), nullptr);
  const size_t gateway = (host + 1) % 3;
  auto txn = cluster->node(gateway)->txn().begin({});
  ASSERT_TRUE(cluster->run(gateway, read_one_write_another(txn.get())).ok());
  // The commit must land above this write, and so has to prove its read of row 1.
  ASSERT_TRUE(write_rows(host, 1, 2, "in between").ok());
  ASSERT_TRUE(read_rows(host, 2, 3).ok());
  Bytes commit;
  world->network().set_filter(
      [&](const std::string&, const std::string&, runtime::Channel channel, Bytes& frame) {
        if (channel == runtime::Channel::kRpcRequest && frame.find("refused") != Bytes::npos)
          commit = frame;
        return true;
      });
  ASSERT_EQ(cluster->run(gateway, txn->commit()).sqlstate(), sqlstate::kSerializationFailure);
  world->network().heal_all();
  ASSERT_FALSE(commit.empty());
  ASSERT_TRUE(delete_rows(host, 1, 2).ok());
  ASSERT_TRUE(read_rows(host, 2, 3).ok());
  node::KvNode& sender = *cluster->node(gateway);
  sender.env().network->send(sender.cluster().peer(cluster->node(host)->id()),
                             runtime::Channel::kRpcRequest, commit);
  world->run_for(std::chrono::seconds(1));
  EXPECT_EQ(*read_rows(host, 2, 3), Rows{std::nullopt});
}

}  // namespace
}  // namespace quorate::sim
