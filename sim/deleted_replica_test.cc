// A replica was elected just before it learned of its removal, and was deleted without releasing its
// followers. They stayed bound to it, since its store lived, and the range had no leader for ever.
#include <gtest/gtest.h>

#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using DeletedReplicaTest = ClusterFixture;

TEST_F(DeletedReplicaTest, its_store_releases_a_follower_that_asks) {
  form(1);
  const RangeId range(3);
  size_t asker = 0;
  const range::Replica* const follower = leader(range, &asker);
  ASSERT_NE(follower, nullptr);
  const size_t gone = (asker + 1) % 3;
  range::Store& store = cluster->node(gone)->store();
  raft::Message query;
  query.type = raft::MessageType::kSupportQuery;
  query.range = range;
  query.from = follower->id();
  query.to = store.replica_id(range);
  query.term = query.log_term = follower->group().core().term();
  ASSERT_TRUE(cluster->run(gone, store.remove_replica(range, query.to.next())).ok());

  std::vector<Term> released;
  world->network().set_filter(
      [&](const std::string&, const std::string&, runtime::Channel channel, Bytes& payload) {
        raft::RaftFrame frame;
        if (channel != runtime::Channel::kRaft || !proto::decode(payload, frame).ok()) return true;
        for (const raft::Message& m : frame.messages) {
          if (m.type == raft::MessageType::kRelease && m.from == query.to && m.to == query.from)
            released.push_back(m.log_term);
        }
        return true;
      });
  cluster->node(asker)->store().raft().send_stray(store.options().id, query);
  world->run_for(std::chrono::milliseconds(10));
  world->network().set_filter(nullptr);
  EXPECT_EQ(released, std::vector{query.log_term});
}

}  // namespace
}  // namespace quorate::sim
