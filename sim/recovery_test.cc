// Recoveries that the seeds of the scenario `recover` rarely or never come to (range/recovery/).
#include <gtest/gtest.h>

#include "check/sql_client.h"
#include "node/admin.h"
#include "range/keys.h"
#include "range/recovery/coordinator.h"
#include "range/route/receipts.h"
#include "range/wire/rpc_methods.h"
#include "sim/checkers/borders.h"
#include "sim/checkers/watch.h"
#include "sim/sql_node.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;

runtime::Task<void> merge_unwatched(node::KvNode* node, RangeId left) {
  (void)co_await node->upkeep().merger().merge(left);
}

// Host 1 always survives.
class RecoveryTest : public ClusterFixture {
 protected:
  static constexpr uint64_t kRows = 20;
  static constexpr RangeId kLeft{3}, kRight{510};

  // Every range is on all nodes.
  void form_with_rows(SimCluster::Options options) {
    lost.clear();
    options.node.upkeep.replicas = options.nodes;
    form(7, std::move(options));
    ASSERT_TRUE(write_rows(0, 0, kRows, "first").ok());
    world->run_for(seconds(1));
  }
  range::Store& store(size_t host) { return cluster->node(host)->store(); }
  void split() {
    ASSERT_TRUE(cluster->run(0, store(0).find(kLeft)->admin_split({row(10), kRight, true})).ok());
    world->run_for(seconds(1));
  }
  // It still sends requests, and caches what they tell.
  void keep_entries_from_survivor() {
    world->network().set_filter([this](auto&, const std::string& to, runtime::Channel c, Bytes&) {
      return to != cluster->host(1) || c != runtime::Channel::kRaft;
    });
  }
  void lose(std::initializer_list<size_t> hosts) {
    for (const size_t host : hosts) {
      lost.push_back(cluster->node(host)->id());
      cluster->kill(host, runtime::SimCrash::kPower);
    }
    world->run_for(seconds(1));
    world->network().heal_all();
  }
  Status insist(const std::function<Status()>& attempt) {
    Status outcome = attempt();
    for (int n = 0; n < 200 && outcome.code() == StatusCode::kUnavailable; ++n) {
      world->run_for(std::chrono::milliseconds(300));
      outcome = attempt();
    }
    return outcome;
  }
  std::string recover(bool accept_empty = false) {
    node::KvNode& node = *cluster->node(1);
    range::recovery::Coordinator coordinator(node.router(), node.cluster_version());
    return insist([&] { return cluster->run(1, coordinator.apply(lost, accept_empty)).status(); })
        .message();
  }
  // The lost nodes are refused, and join again with new disks.
  void expect_repaired(const Bytes& left, const Bytes& right) {
    for (size_t host = 0; host < cluster->size(); ++host) {
      cluster->start(host);
      world->run_for(seconds(5));
    }
    ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
    world->run_for(seconds(5));
    EXPECT_EQ(unsettled_borders(*cluster) + left_behind(*cluster) + judge_agreement(*cluster), "");
    Rows wanted(10, left);
    wanted.resize(kRows, right);
    const Result<Rows> rows = read_rows(1, 0, kRows);
    ASSERT_TRUE(rows.ok()) << rows.status().to_string();
    EXPECT_EQ(*rows, wanted);
  }

  // These two need whole nodes.
  std::string command(node::AdminCommand what) {
    const Bytes request = proto::encode(node::AdminRequest{what, NodeId(), lost});
    node::AdminReply reply;
    const Status outcome = insist([&] {
      runtime::Rpc& rpc = cluster->whole_node(1)->kv().rpc();
      const Result<Bytes> answer = cluster->run(1, rpc.call_own(range::Method::kAdmin, request));
      return answer.ok() ? proto::decode(*answer, reply) : answer.status();
    });
    return outcome.ok() ? reply.text : outcome.message();
  }
  std::string query(const std::string& text) {
    check::SqlClient client(cluster->env(1).env());
    const Status connected = insist(
        [&] { return cluster->run(1, client.connect(cluster->host(1) + ":5432", seconds(20))); });
    if (!connected.ok()) return connected.message();
    const Result<check::SqlAnswer> answer = cluster->run(1, client.query(text, seconds(60)));
    if (!answer.ok()) return answer.status().message();
    return answer->rows.empty() ? "" : answer->rows[0][0].value_or("null");
  }

  std::vector<NodeId> lost;
};

TEST_F(RecoveryTest, gives_up_a_range_whose_replicas_are_damaged_on_live_nodes) {
  form_with_rows({});
  split();
  for (size_t host = 0; host < 3; ++host) {
    store(host).engine().log().set_damaged(kRight);
    ASSERT_TRUE(cluster->run(host, store(host).engine().log().sync()).ok());
    cluster->kill(host, runtime::SimCrash::kProcess);
  }
  for (size_t host = 0; host < 3; ++host) cluster->start(host);
  world->run_for(seconds(10));
  EXPECT_EQ(recover(), "some keys have no surviving replica");
  ASSERT_EQ(recover(true), "");
  ASSERT_TRUE(write_rows(1, 10, kRows, "new").ok());
  expect_repaired("first", "new");
}

// After its restart, the survivor hears of neither node at that address.
TEST_F(RecoveryTest, does_not_wait_for_a_node_that_was_replaced_at_its_address) {
  form_with_rows({});
  cluster->wipe(2);
  cluster->start(2);
  world->run_for(seconds(10));
  ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
  lose({0, 2});
  cluster->kill(1, runtime::SimCrash::kProcess);
  cluster->start(1);
  ASSERT_TRUE(world->run_until([&] { return cluster->node(1) != nullptr; }, seconds(60)));
  ASSERT_EQ(recover(), "");
  expect_repaired("first", "first");
}

TEST_F(RecoveryTest, a_replica_from_before_a_split_gives_the_half_that_nobody_else_has) {
  for (const RangeId gone : {kLeft, kRight}) {
    form_with_rows({.nodes = 5});
    keep_entries_from_survivor();
    split();
    ASSERT_TRUE(write_rows(1, 0, kRows, "second").ok());
    world->run_for(seconds(1));
    lose({0, 3, 4});
    ASSERT_TRUE(cluster->run(2, store(2).remove_replica(gone, ReplicaId(9))).ok());
    ASSERT_EQ(recover(), "");
    expect_repaired(gone == kLeft ? "first" : "second", gone == kLeft ? "second" : "first");
  }
}

TEST_F(RecoveryTest, an_absorbed_range_comes_back_despite_its_receipt_or_tombstone) {
  for (const bool has_tombstone : {false, true}) {
    form_with_rows({.nodes = 5});
    split();
    const range::MergeReceipt receipt{1, kRight, row(10), 99};
    ASSERT_TRUE(cluster->run(0, range::write_receipt(&cluster->node(0)->system(), receipt)).ok());
    world->run_for(seconds(1));
    lose({0, 3, 4});
    ASSERT_TRUE(!has_tombstone || cluster->run(2, store(2).remove_absorbed(kRight)).ok());
    world->run_for(seconds(10));  // it asks for its receipt
    ASSERT_EQ(recover(), "");
    expect_repaired("first", "first");
  }
}

TEST_F(RecoveryTest, keeps_the_rows_of_a_merge_whose_entry_is_lost) {
  form_with_rows({});
  split();
  cluster->spawn(0, merge_unwatched(cluster->node(0), kLeft));
  ASSERT_TRUE(
      world->run_until([&] { return store(1).find(kRight)->merge_state().merging(); }, seconds(5)));
  keep_entries_from_survivor();
  world->run_for(seconds(40));  // the right replica finds the receipt
  ASSERT_TRUE(store(1).kept_rows().contains(kRight));
  lose({0, 2});
  ASSERT_EQ(recover(), "");
  expect_repaired("first", "first");
}

TEST_F(RecoveryTest, takes_the_entries_that_only_a_witness_has) {
  form_with_rows({.nodes = 5, .witnesses = {2}});
  keep_entries_from_survivor();
  ASSERT_TRUE(write_rows(0, 0, 10, "second").ok());
  world->run_for(seconds(1));
  lose({0, 3, 4});
  ASSERT_EQ(recover(), "");
  expect_repaired("second", "first");
}

TEST_F(RecoveryTest, revives_a_replica_that_the_log_of_its_witness_does_not_reach) {
  SimCluster::Options options{.witnesses = {2}};
  options.node.engine.segment_bytes = 128u << 10;
  options.node.engine.log_retained_bytes = 1u << 20;
  options.node.engine.log_held_bytes = 0;
  options.node.upkeep.log_entries_kept = 10;
  options.node.engine.memtable_age = seconds(1);
  form_with_rows(options);
  world->network().isolate(cluster->host(1));
  ASSERT_TRUE(write_rows(0, 0, 100, Bytes(30'000, 'x')).ok());
  world->run_for(seconds(5));
  lose({0});
  ASSERT_EQ(recover(), "");
  expect_repaired("first", "first");
}

TEST_F(RecoveryTest, a_majority_that_was_only_cut_off_stops_when_it_is_heard_again) {
  form_with_rows({});
  world->network().isolate(cluster->host(1));
  lost = {cluster->node(0)->id(), cluster->node(2)->id()};
  ASSERT_EQ(recover(), "");
  split();
  ASSERT_TRUE(write_rows(0, 0, kRows, "other side").ok());
  world->network().heal_all();
  expect_repaired("first", "first");
}

TEST_F(RecoveryTest, a_part_from_before_stays_if_its_range_has_no_receipt) {
  form_with_rows({});
  range::SystemKv& system = cluster->node(1)->system();
  const range::QueryPartRequest part{row(10), Term(5), store(1).clock().now()};
  EXPECT_FALSE(cluster->run(1, range::part_in_receipt(&system, part)).ok());
  lose({0, 2});
  ASSERT_EQ(recover(), "");
  const Result<bool> applied = cluster->run(1, range::part_in_receipt(&system, part));
  EXPECT_TRUE(applied.ok() && *applied);
  ASSERT_TRUE(cluster->run(1, range::note_lost_receipts(&system, Timestamp(7))).ok());
  EXPECT_EQ(to_hex(cluster->run(1, system.get(range::keys::system_key("recovered")))->value),
            "0700000000000000");
}

TEST_F(RecoveryTest, the_mark_is_set_as_soon_as_a_revived_range_serves) {
  for (const bool system_survives : {false, true}) {
    form_with_rows({.nodes = 5});
    lose({0, 3});
    // The directory and the rows lose their quorum in both cases.
    for (const RangeId range : {RangeId(1), RangeId(2), kLeft}) {
      if (range == RangeId(2) && system_survives) continue;
      ASSERT_TRUE(cluster->run(2, store(2).remove_replica(range, ReplicaId(9))).ok());
    }
    node::KvNode& node = *cluster->node(1);
    range::recovery::Coordinator coordinator(node.router(), node.cluster_version());
    const auto is_revived = [&](size_t host) {
      const range::Replica* replica = store(host).find(kLeft);
      return replica != nullptr &&
             replica->descriptor().generation >= range::recovery::kGenerationSkip;
    };
    const Status interrupted = insist([&] {
      if (is_revived(1) || is_revived(4)) return cancelled();
      return cluster->run(1, coordinator.apply(lost, false)).status();
    });
    ASSERT_EQ(interrupted.code(), StatusCode::kCancelled) << interrupted.to_string();
    world->run_for(seconds(5));
    const Result<Timestamp> mark = cluster->run(1, range::last_recovery(&node.system()));
    ASSERT_TRUE(mark.ok()) << mark.status().to_string();
    EXPECT_NE(*mark, Timestamp()) << system_survives;
  }
}

TEST_F(RecoveryTest, a_node_goes_back_to_an_older_catalog) {
  for (const bool restarts : {false, true}) {
    lost.clear();
    form(7, {.make_node = make_sql_node});
    ASSERT_EQ(query("CREATE TABLE kept (k int PRIMARY KEY); INSERT INTO kept VALUES (1)"), "");
    world->run_for(seconds(1));
    keep_entries_from_survivor();
    ASSERT_EQ(query("CREATE TABLE undone (k int); ALTER TABLE kept ADD COLUMN v int"), "");
    ASSERT_EQ(query("ALTER TABLE kept SPLIT AT VALUES (1)"), "");
    ASSERT_EQ(query("SELECT count(v) FROM kept"), "0");
    const std::string oid = query("SELECT 'undone'::regclass::oid");
    lose({0, 2});
    if (restarts) cluster->kill(1, runtime::SimCrash::kPower);
    cluster->start(1);
    EXPECT_NE(command(node::AdminCommand::kPlanRecovery).find("(catalog), kept"), Bytes::npos);
    ASSERT_EQ(command(node::AdminCommand::kRecover).substr(0, 16), "recovered: all 3");
    EXPECT_NE(command(node::AdminCommand::kVerify).find("finds nothing"), Bytes::npos);
    ASSERT_EQ(query("CREATE TABLE undone (k int); ALTER TABLE kept ADD COLUMN v int"), "");
    EXPECT_EQ(query("SELECT count(*) FROM kept WHERE 'undone'::regclass::oid > " + oid), "1");
    ASSERT_EQ(query("ALTER TABLE kept SPLIT AT VALUES (1)"), "");
    EXPECT_EQ(query("SELECT quorate.range_of('kept', 1) > 100"), "t");
  }
}

}  // namespace
}  // namespace quorate::sim
