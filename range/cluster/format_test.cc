// What a node keeps about itself and its peers is on disk: release 0.2 writes these bytes.
#include <gtest/gtest.h>

#include "base/testing/golden.h"
#include "range/cluster/cluster.h"
#include "range/cluster/liveness.h"
#include "range/cluster/node_version.h"
#include "range/cluster/store_history.h"
#include "range/wire/messages.h"
#include "storage/testing/store_world.h"

namespace quorate::range {
namespace {

TEST(NodeFormats, identity) {
  Identity identity{1, "c", NodeId(2), {"p"}, {{NodeId(3), "a"}}};
  expect_golden(identity, "01016302010170");
  identity.format = 2;
  expect_golden(identity, "0201630201017001030161");
}

TEST(NodeFormats, version_file) {
  storage::testing::StoreWorld w(1);
  ASSERT_TRUE(w.open().ok());
  runtime::Env& env = w.env->env();
  ASSERT_TRUE(w.env->run(env.disk->write_file("version", bytes_of_hex("080210021807"))).ok());
  runtime::Rpc rpc(env);
  NodeVersion version(env, rpc, {});
  ASSERT_TRUE(w.env->run(version.load("c", NodeId(1))).ok());
  EXPECT_EQ(version.versions().active, Version(2));
  EXPECT_TRUE(version.removed(NodeId(7)));
  ASSERT_TRUE(w.env->run(version.promise(Version(3))).ok());
  EXPECT_EQ(to_hex(w.env->run(env.disk->read_file("version")).value()), "080210031807");
}

TEST(NodeFormats, liveness) {
  storage::testing::StoreWorld w(1);
  ASSERT_TRUE(w.open().ok());
  w.log().put_local("epoch", bytes_of_hex("04"));
  w.log().put_local("supported", bytes_of_hex("0102"));
  w.log().put_local("support/2", bytes_of_hex("05"
                                              "0900000000000000"
                                              "00"));
  runtime::Hlc clock(*w.env->env().clock, 250'000);
  StoreHistory history(w.env->env(), w.log());
  Liveness liveness(w.env->env(), w.log(), history, clock, {.store = StoreId(1)},
                    [](StoreId, Bytes) {});
  liveness.on_change = [](StoreId) {};
  ASSERT_TRUE(liveness.load().ok());
  ASSERT_TRUE(w.env->run(liveness.start()).ok());
  EXPECT_EQ(liveness.supported_epoch(StoreId(2)), StoreEpoch(5));
  EXPECT_EQ(liveness.promised_to(StoreId(2)), Timestamp(9));
  EXPECT_EQ(to_hex(w.log().local("epoch")), "05");
  EXPECT_EQ(w.log().local("clock").size(), 8u);

  const StoreEpoch epoch(1 << 24);
  liveness.receive(proto::encode(
      SupportFrame{SupportKind::kAsk, StoreId(3), StoreId(1), epoch, Timestamp(7), clock.now()}));
  EXPECT_EQ(to_hex(w.log().local("support/3")),
            "80808008"
            "0700000000000000"
            "00");
  EXPECT_EQ(to_hex(w.log().local("supported")), "020203");
}

TEST(NodeFormats, clock_bound_and_the_mark_of_an_old_copy) {
  storage::testing::StoreWorld w(1);
  ASSERT_TRUE(w.open().ok());
  runtime::Hlc clock(*w.env->env().clock, 250'000);
  const auto start = [&]() -> Status {
    StoreHistory history(w.env->env(), w.log());
    RETURN_IF_ERROR(w.env->run(history.start(false)));
    Liveness liveness(w.env->env(), w.log(), history, clock, {.store = StoreId(1)},
                      [](StoreId, Bytes) {});
    liveness.on_change = [](StoreId) {};
    RETURN_IF_ERROR(liveness.load().status());
    return w.env->run(liveness.start());
  };
  const Timestamp bound = clock.now().add_micros(100'000);
  Bytes stored;
  for (int byte = 0; byte < 8; ++byte) stored += static_cast<char>(bound.packed >> 8 * byte);
  w.log().put_local("clock", stored);
  ASSERT_TRUE(start().ok());
  EXPECT_GT(clock.now(), bound);
  w.log().put_local("outdated", "1");
  EXPECT_FALSE(start().ok());
}

TEST(NodeFormats, timelines_and_what_was_seen_of_peers) {
  storage::testing::StoreWorld w(1);
  ASSERT_TRUE(w.open().ok());
  w.log().put_local("timelines", bytes_of_hex("010700"));  // timeline 7, from batch 0 on
  w.log().put_local("seen", bytes_of_hex("01020905"));     // store 2 on timeline 9, at batch 5
  StoreHistory history(w.env->env(), w.log());
  ASSERT_TRUE(w.env->run(history.start(false)).ok());
  EXPECT_TRUE(to_hex(w.log().local("timelines")).starts_with("020700"));
  EXPECT_EQ(history.stamp(StoreId(2)).seen, (raft::LogPosition{9, 5}));
  EXPECT_TRUE(history.admit(StoreId(2), {.own = {9, 6}, .seen = {7, 0}}));
  history.save_seen();
  EXPECT_EQ(to_hex(w.log().local("seen")), "01020906");
}

}  // namespace
}  // namespace quorate::range
