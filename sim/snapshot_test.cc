// How a replica is brought up to date: by the log where that is held for it, else by snapshots that
// are paced and resumed (docs/decisions/0037).
#include <gtest/gtest.h>

#include "node/cluster_view.h"
#include "range/store/call_node.h"
#include "range/wire/rpc_methods.h"
#include "sim/checkers/watch.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;

class CatchUpTest : public ClusterFixture {
 protected:
  static constexpr uint64_t kRowCount = 200, kRowBytes = 10'000, kAllBytes = kRowCount * kRowBytes;
  static constexpr RangeId kTable{3};

  static SimCluster::Options small_log() {
    SimCluster::Options options;
    options.node.engine.segment_bytes = 64u << 10;
    options.node.engine.log_retained_bytes = 256u << 10;
    options.node.engine.memtable_bytes = 128u << 10;
    options.node.engine.snapshot_chunk_bytes = 20'000;
    options.node.limits.large_snapshot_bytes = 100'000;
    options.node.upkeep.log_entries_kept = 10;
    return options;
  }
  void write_all(size_t node) {
    ASSERT_TRUE(write_rows(node, 0, kRowCount, Bytes(kRowBytes, 'v')).ok());
    ASSERT_TRUE(cluster->run(node, store(node).engine().checkpoint_now()).ok());
  }
  // Gives a node that has lost its disks, and has just begun to get large snapshots.
  size_t wipe_a_follower() {
    size_t host = 0;
    EXPECT_NE(leader(kTable, &host), nullptr);
    const size_t wiped = (host + 1) % 3;
    cluster->wipe(wiped);
    cluster->start(wiped);
    EXPECT_TRUE(world->run_until(
        [&] { return cluster->node(wiped) != nullptr && received(wiped) > kAllBytes / 10; },
        seconds(60)));
    return wiped;
  }
  void miss_splits(uint64_t seed);
  range::Store& store(size_t node) { return cluster->node(node)->store(); }
  uint64_t received(size_t node) {
    return store(node).env().metrics->counter("quorate_snapshot_received_bytes_total").value();
  }
  void expect_healthy() {
    EXPECT_EQ(cluster->wait_healthy(seconds(120)), "");
    EXPECT_EQ(judge_agreement(*cluster), "");
  }
};

TEST_F(CatchUpTest, a_node_that_was_away_needs_no_snapshot_though_the_lease_has_moved) {
  form(1, small_log());
  size_t away = 0, host = 0;
  ASSERT_NE(leader(kTable, &away), nullptr);
  cluster->kill(away, runtime::SimCrash::kProcess);
  world->run_for(seconds(10));
  ASSERT_NE(leader(kTable, &host), nullptr);
  write_all(host);
  world->run_for(seconds(5));
  const NodeId third = cluster->node(3 - away - host)->id();
  ASSERT_TRUE(cluster->run(host, store(host).find(kTable)->transfer_lease(third)).ok());
  world->run_for(seconds(5));
  cluster->start(away);
  expect_healthy();
  EXPECT_EQ(received(away), 0u);
  world->run_for(seconds(10));
  for (size_t i = 0; i < 3; ++i) EXPECT_LE(store(i).engine().log().stats().segments, 11u) << i;
}

TEST_F(CatchUpTest, a_follower_that_is_sent_entries_from_the_disk_is_not_paced) {
  SimCluster::Options options = small_log();
  options.node.append_bytes = options.node.engine.entry_cache_bytes = kRowBytes;
  options.node.raft_pace = std::chrono::milliseconds(500);
  form(1, std::move(options));
  size_t host = 0;
  const range::Replica* sender = leader(kTable, &host);
  ASSERT_NE(sender, nullptr);
  const size_t away = (host + 1) % 3;
  cluster->kill(away, runtime::SimCrash::kProcess);
  write_all(host);
  const LogIndex missed = sender->applied();
  cluster->start(away);
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(write_rows(host, 0, 1, "v").ok());
    world->run_for(std::chrono::milliseconds(100));
  }
  EXPECT_GE(store(away).find(kTable)->applied().value, missed.value);
  EXPECT_EQ(received(away), 0u);
}

void CatchUpTest::miss_splits(uint64_t seed) {
  SimCluster::Options options = small_log();
  options.node.append_bytes = 10'000;
  form(seed, std::move(options));
  size_t host = 0;
  ASSERT_NE(leader(kTable, &host), nullptr);
  const size_t away = (host + 1) % 3;
  const uint64_t ranges = store(host).replicas().size();
  cluster->kill(away, runtime::SimCrash::kProcess);
  node::ClusterView view(*cluster->node(host));
  for (const uint64_t at : {50, 100}) {
    write_all(host);
    ASSERT_TRUE(cluster->run(host, view.split_at({row(at)})).ok());
  }
  write_all(host);
  // So that the children's leaders offer snapshots before the parent has come to its split.
  cluster->machine(away).disk().faults().blocking_min = std::chrono::milliseconds(100);
  cluster->machine(away).disk().faults().blocking_max = std::chrono::milliseconds(200);
  // And so that an offer is long on its way.
  cluster->machine(host).disk().faults().blocking_min = std::chrono::milliseconds(500);
  cluster->machine(host).disk().faults().blocking_max = std::chrono::milliseconds(900);
  cluster->start(away);
  expect_healthy();
  EXPECT_EQ(store(away).replicas().size(), ranges + 2);
  EXPECT_EQ(received(away), 0u) << seed;
}

TEST_F(CatchUpTest, nor_do_the_ranges_that_were_split_off_meanwhile) {
  for (uint64_t seed = 1; seed <= 5; ++seed) miss_splits(seed);
}

TEST_F(CatchUpTest, a_voter_that_lacks_few_entries_is_offered_no_lease_during_its_snapshot) {
  SimCluster::Options options = small_log();
  options.node.engine.log_held_bytes = 0;
  options.node.limits.snapshot_rate = kAllBytes / 50;
  form(1, std::move(options));
  size_t host = 0;
  ASSERT_NE(leader(kTable, &host), nullptr);
  const size_t away = (host + 1) % 3;
  const NodeId to = cluster->node(away)->id();
  cluster->kill(away, runtime::SimCrash::kProcess);
  ASSERT_TRUE(write_rows(host, 0, 40, Bytes(kRowBytes, 'v')).ok());
  ASSERT_TRUE(cluster->run(host, store(host).engine().checkpoint_now()).ok());
  world->run_for(seconds(5));
  cluster->start(away);
  ASSERT_TRUE(world->run_until(
      [&] { return cluster->node(away) != nullptr && received(away) > 10 * kRowBytes; },
      seconds(60)));
  const auto order_transfer = [&] {
    using range::placement::Order;
    const uint64_t generation = store(host).find(kTable)->descriptor().generation;
    const Order order{Order::Kind::kTransferLease, kTable, generation, {}, to};
    return cluster->run(
        host, range::call_node(&store(host), cluster->node(host)->id(), range::Method::kOrder,
                               proto::encode(order), seconds(10)));
  };
  EXPECT_EQ(order_transfer().status().message(),
            "the order does not fit the replicas as they are now");
  // No entries are held, so each one that upkeep writes meanwhile costs another snapshot.
  world->run_for(seconds(120));
  EXPECT_EQ(order_transfer().status().message(), "");
}

TEST_F(CatchUpTest, snapshots_keep_to_the_rate_and_two_large_ones_at_a_time) {
  SimCluster::Options options = small_log();
  options.node.limits.snapshot_rate = kAllBytes / 10;
  form(2, std::move(options));
  write_all(0);
  node::ClusterView view(*cluster->node(0));
  ASSERT_TRUE(cluster->run(0, view.split_at({row(40), row(80), row(120), row(160)})).ok());
  const size_t wiped = wipe_a_follower();
  const uint64_t before = received(wiped);
  size_t most = 0;
  const auto count = [&] {
    most = std::max(most, store(wiped).engine().reservations({row(0), Bytes()}).size());
    return false;
  };
  world->run_until(count, seconds(2));
  EXPECT_NEAR(received(wiped) - before, kAllBytes / 5, kAllBytes / 50);
  // The allocator begins the next two when these have become voters, so there is a pause.
  world->run_until(count, seconds(3));
  EXPECT_LE(received(wiped) - before, kAllBytes / 2 + kAllBytes / 20);
  EXPECT_EQ(most, 2u);
  expect_healthy();
}

TEST_F(CatchUpTest, a_snapshot_whose_sender_dies_is_cleared_and_sent_by_another) {
  SimCluster::Options options = small_log();
  options.node.limits.snapshot_rate = kAllBytes / 10;
  form(4, std::move(options));
  write_all(0);
  const size_t wiped = wipe_a_follower();
  size_t host = 0;
  ASSERT_NE(leader(kTable, &host), nullptr);
  cluster->kill(host, runtime::SimCrash::kProcess);
  EXPECT_NE(left_behind(*cluster), "");
  world->run_for(seconds(15));
  EXPECT_EQ(left_behind(*cluster), "");
  cluster->start(host);
  expect_healthy();
  EXPECT_GT(received(wiped), kAllBytes);
}

TEST_F(CatchUpTest, a_second_copy_of_a_snapshot_does_not_keep_later_ones_out) {
  SimCluster::Options options = small_log();
  options.node.engine.log_held_bytes = 0;
  form(1, std::move(options));
  size_t host = 0;
  const range::Replica* sender = leader(kTable, &host);
  ASSERT_NE(sender, nullptr);
  const size_t away = (host + 1) % 3;
  const auto fall_behind = [&] {
    world->network().set_filter([&](const std::string&, const std::string& to, runtime::Channel,
                                    Bytes&) { return to != cluster->host(away); });
    ASSERT_TRUE(write_rows(host, 0, 40, Bytes(kRowBytes, 'v')).ok());
    ASSERT_TRUE(cluster->run(host, store(host).engine().checkpoint_now()).ok());
    world->run_for(seconds(5));
    world->network().set_filter(nullptr);
  };
  store(away).raft().crowded = [] { return true; };  // It answers while its log is synced.
  fall_behind();
  range::Replica* replica = store(away).find(kTable);
  const auto& pending = replica->group().core().log().pending_snapshot();
  ASSERT_TRUE(world->run_until([&] { return pending.has_value(); }, seconds(60)));
  // The copy comes after the rows are installed, and before the log is synced.
  runtime::SimDiskFaults& disk = world->machine(cluster->host(away)).disk().faults();
  disk.sync_min = disk.sync_max = std::chrono::milliseconds(300);
  ASSERT_TRUE(
      world->run_until([&] { return replica->changed_at() == pending->index; }, seconds(60)));
  disk = {};
  ASSERT_EQ(sender->applied(), pending->index);
  raft::Message copy;
  copy.type = raft::MessageType::kSnapshot;
  copy.range = kTable;
  copy.from = sender->id();
  copy.to = replica->id();
  copy.term = replica->group().core().term();
  const uint64_t before = received(away);
  store(host).snapshot_sender().send(kTable, copy);
  ASSERT_TRUE(world->run_until([&] { return !pending; }, seconds(60)));
  ASSERT_GT(received(away), before);
  fall_behind();
  expect_healthy();
}

TEST_F(CatchUpTest, a_start_goes_on_with_a_removal) {
  SimCluster::Options options = small_log();
  options.nodes = 4;
  options.node.upkeep.replace_after = seconds(8);
  form(3, std::move(options));
  size_t gone = 0;
  while (store(gone).find(kTable) == nullptr) ++gone;
  write_all(gone);
  cluster->kill(gone, runtime::SimCrash::kProcess);
  world->run_for(seconds(40));
  cluster->start(gone);
  // Nothing reaches its checkpoint, so the removal stops after its tombstone.
  Status& failure = cluster->checkpoint(gone).fail_next_write;
  ASSERT_TRUE(world->run_until([&] { return cluster->node(gone) != nullptr; }, seconds(20)));
  const auto removed = [&] {
    failure = resource_exhausted("full", sqlstate::kDiskFull);
    return !store(gone).replica_id(kTable);
  };
  ASSERT_TRUE(world->run_until(removed, seconds(60)));
  world->run_until([&] { return !removed(); }, seconds(1));
  cluster->kill(gone, runtime::SimCrash::kPower);
  failure = Status();
  cluster->start(gone);
  world->run_for(seconds(20));
  expect_healthy();
  EXPECT_EQ(left_behind(*cluster), "");
}

runtime::Task<Status> load_wide_rows(txn::Transaction* txn) {
  txn->begin_statement();
  for (uint64_t n = 0; n < 250; ++n) {
    CO_RETURN_IF_ERROR(txn->load(row(n), Bytes(16'000, 'x'), true));
    CO_RETURN_IF_ERROR(co_await txn->relieve());
  }
  co_return co_await txn->settle();
}

// The entries that publish sorted runs are small, but each brings a run into the memtable.
TEST_F(CatchUpTest, a_large_load_is_published_within_the_memtables_bound) {
  SimCluster::Options options;
  options.node.engine.memtable_bytes = 32'000;
  options.node.txn.run_bytes = options.node.txn.load_bytes_max = 16'000;
  options.node.limits.publish_bytes = 16'000;
  form(1, std::move(options));
  const auto txn = cluster->node(0)->txn().begin({});
  ASSERT_TRUE(cluster->run(0, load_wide_rows(txn.get())).ok());
  world->run_for(seconds(1));
  cluster->env(2).executor().pause();
  ASSERT_TRUE(cluster->run(0, txn->commit()).ok());
  world->run_for(seconds(5));
  cluster->env(2).executor().resume();

  size_t most = 0;
  const auto look = [&] {
    most = std::max(most, cluster->node(2)->store().engine().memtable_use().bytes);
    return false;
  };
  (void)world->run_until(look, seconds(10));
  EXPECT_GT(most, 64'000u) << "it had no backlog";
  EXPECT_LT(most, 250'000u);
  EXPECT_EQ(cluster->wait_healthy(seconds(10)), "");
}

}  // namespace
}  // namespace quorate::sim
