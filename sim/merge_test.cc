// Merges in whole clusters (range/upkeep/merger.h).
#include <gtest/gtest.h>

#include "range/keys.h"
#include "range/route/receipts.h"
#include "range/upkeep/directory.h"
#include "sim/checkers/borders.h"
#include "sim/checkers/watch.h"
#include "sim/testing/cluster_fixture.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;

runtime::Task<void> merge_and_tell(node::KvNode* node, RangeId left, std::optional<Status>* out) {
  Status merged = co_await node->upkeep().merger().merge(left);
  out->emplace(std::move(merged));
}

class MergeTest : public ClusterFixture {
 protected:
  static constexpr uint64_t kRows = 20;
  static constexpr RangeId kLeft{3}, kRight{510};

  // The right range begins at row 10. Host 0 leads both.
  void form_pair(SimCluster::Options options = {}) {
    form(7, std::move(options));
    ASSERT_TRUE(write_rows(0, 0, kRows, "first").ok());
    split(10, kRight);
  }
  void split(uint64_t at, RangeId id, bool may_merge = true) {
    range::Replica* parent = store(0).find_by_key(row(at));
    ASSERT_TRUE(cluster->run(0, parent->admin_split({row(at), id, may_merge})).ok());
    world->run_for(seconds(1));
  }
  range::Store& store(size_t host) { return cluster->node(host)->store(); }
  void begin_merge() { cluster->spawn(0, merge_and_tell(cluster->node(0), kLeft, &outcome)); }
  Status merge() { return cluster->run(0, cluster->node(0)->upkeep().merger().merge(kLeft)); }
  void run_until(const std::function<bool()>& done) {
    ASSERT_TRUE(world->run_until(done, seconds(30)));
  }
  void move_lease(RangeId range, size_t from, size_t to) {
    const NodeId node = cluster->node(to)->id();
    ASSERT_TRUE(cluster->run(from, store(from).find(range)->transfer_lease(node)).ok());
    run_until([&] { return store(to).local_leaseholder(range) != nullptr; });
  }
  size_t ranges() {
    std::set<RangeId> all;
    for (size_t i = 0; i < cluster->size(); ++i)
      for (const auto& [id, replica] : store(i).replicas()) all.insert(id);
    return all.size();
  }
  void expect_settled(size_t wanted_ranges, const Bytes& value) {
    world->run_for(seconds(40));
    ASSERT_EQ(cluster->wait_healthy(seconds(60)), "");
    EXPECT_EQ(ranges(), wanted_ranges);
    EXPECT_EQ(unsettled_borders(*cluster) + left_behind(*cluster) + judge_agreement(*cluster), "");
    for (size_t i = 0; i < cluster->size(); ++i) {
      const Result<Rows> rows = read_rows(i, 0, kRows);
      ASSERT_TRUE(rows.ok()) << rows.status().to_string();
      EXPECT_EQ(*rows, Rows(kRows, value));
    }
  }

  std::optional<Status> outcome;
};

TEST_F(MergeTest, a_lock_in_the_right_range_holds_across_the_merge) {
  form_pair();
  const auto txn = cluster->node(1)->txn().begin({});
  txn->begin_statement();
  const std::vector<Bytes> keys{row(5), row(15)};
  txn::ReadOptions locking;
  locking.lock = txn::LockMode::kExclusive;
  ASSERT_TRUE(cluster->run(1, txn->get(keys, locking)).ok());
  ASSERT_TRUE(merge().ok());
  EXPECT_EQ(store(0).local_leaseholder(kLeft)->locks().size(), 2u);
  EXPECT_TRUE(cluster->run(1, txn->commit()).ok());
  ASSERT_TRUE(write_rows(2, 0, kRows, "second").ok());
  expect_settled(3, "second");
}

TEST_F(MergeTest, a_late_copy_of_a_split_does_not_name_the_absorbed_range_again) {
  form_pair();
  range::BatchRequest copy;
  copy.range = kLeft;
  copy.generation = store(0).find(kLeft)->descriptor().generation - 1;
  copy.now = store(0).clock().now();
  copy.requests.emplace_back(range::SplitRequest{row(10), kRight, true});
  ASSERT_TRUE(merge().ok());
  EXPECT_EQ(cluster->run(0, store(0).local_leaseholder(kLeft)->serve(copy, {})).outcome,
            range::Outcome::kRangeMismatch);
  expect_settled(3, "first");
}

// As a dump beside writes.
TEST_F(MergeTest, merges_and_splits_make_no_later_write_uncertain_for_a_reader) {
  form_pair();
  const auto reader = cluster->node(1)->txn().begin({});
  reader->begin_statement();
  const std::vector<Bytes> keys{row(5), row(15)};
  ASSERT_TRUE(cluster->run(1, reader->get(keys, {})).ok());
  ASSERT_TRUE(write_rows(0, 5, 16, "second").ok());
  ASSERT_TRUE(merge().ok());
  split(12, RangeId(512));
  reader->begin_statement();
  const auto rows = cluster->run(1, reader->get(keys, {}));
  ASSERT_TRUE(rows.ok()) << rows.status().to_string();
  EXPECT_EQ(rows->value(0), "first");
  EXPECT_EQ(rows->value(1), "first");
}

TEST_F(MergeTest, a_reader_outlasts_moves_of_the_lease_around_a_merge_and_a_split) {
  form_pair();
  const auto reader = cluster->node(1)->txn().begin({});
  reader->begin_statement();
  const std::vector<Bytes> first{row(5)}, keys{row(15), row(5)};
  ASSERT_TRUE(cluster->run(1, reader->get(first, {})).ok());
  ASSERT_TRUE(write_rows(0, 5, 16, "second").ok());
  for (const RangeId range : {kLeft, kRight}) {
    move_lease(range, 0, 2);
    move_lease(range, 2, 0);
  }
  ASSERT_TRUE(merge().ok());
  split(12, RangeId(512));
  move_lease(RangeId(512), 0, 1);
  for (const Bytes& key : keys) {
    reader->begin_statement();
    const auto rows = cluster->run(1, reader->get({key}, {}));
    ASSERT_TRUE(rows.ok()) << rows.status().to_string();
    EXPECT_EQ(rows->value(0), "first");
  }
}

TEST_F(MergeTest, a_reader_outlasts_a_merge_with_a_range_whose_node_it_has_not_met) {
  form_pair();
  move_lease(kRight, 0, 2);
  const auto reader = cluster->node(1)->txn().begin({});
  reader->begin_statement();
  const std::vector<Bytes> keys{row(5)};
  ASSERT_TRUE(cluster->run(1, reader->get(keys, {})).ok());
  ASSERT_TRUE(write_rows(0, 5, 6, "second").ok());
  move_lease(kRight, 2, 0);
  ASSERT_TRUE(merge().ok());
  reader->begin_statement();
  const auto rows = cluster->run(1, reader->get(keys, {}));
  ASSERT_TRUE(rows.ok()) << rows.status().to_string();
  EXPECT_EQ(rows->value(0), "first");
}

TEST_F(MergeTest, a_store_that_does_not_confirm_thaws_the_range) {
  form_pair();
  cluster->env(2).executor().pause_for(seconds(8));
  begin_merge();
  run_until([&] { return store(0).find(kRight)->merge_state().frozen.has_value(); });
  EXPECT_TRUE(write_rows(1, 0, kRows, "second").ok());
  run_until([&] { return outcome.has_value(); });
  EXPECT_EQ(outcome->code(), StatusCode::kDeadlineExceeded);
  expect_settled(4, "second");
}

TEST_F(MergeTest, the_next_leaseholder_thaws) {
  form_pair();
  begin_merge();
  run_until([&] { return store(0).find(kRight)->merge_state().frozen.has_value(); });
  cluster->kill(0, runtime::SimCrash::kPower);
  EXPECT_TRUE(write_rows(1, 0, kRows, "second").ok());
  cluster->start(0);
  expect_settled(4, "second");
}

TEST_F(MergeTest, all_stores_lose_power_between_the_tombstone_and_the_checkpoint) {
  form_pair();
  ASSERT_TRUE(merge().ok());
  world->run_for(std::chrono::milliseconds(100));
  for (size_t i = 0; i < 3; ++i) {
    EXPECT_TRUE(store(i).kept_rows().contains(kRight));
    cluster->kill(i, runtime::SimCrash::kPower);
  }
  cluster->start_all();
  expect_settled(3, "first");
}

TEST_F(MergeTest, a_snapshot_brings_a_merge_and_a_later_split) {
  for (const uint64_t again : {5, 10, 15}) {
    SCOPED_TRACE(again);
    SimCluster::Options options;
    options.node.upkeep.log_entries_kept = 5;
    options.node.engine.log_held_bytes = 0;
    options.node.engine.memtable_age = seconds(1);
    form_pair(std::move(options));
    const LogIndex before = store(0).engine().log().last_index(kLeft);
    begin_merge();
    run_until([&] { return store(0).engine().log().last_index(kLeft) > before; });
    cluster->kill(2, runtime::SimCrash::kPower);
    world->run_for(seconds(1));
    ASSERT_EQ(store(0).find(kRight), nullptr);
    ASSERT_TRUE(write_rows(0, 0, kRows, "second").ok());
    split(again, RangeId(600));
    world->run_for(seconds(5));
    ASSERT_GT(store(0).engine().log().first_index(kLeft), before.next());
    cluster->start(2);
    expect_settled(4, "second");
  }
}

TEST_F(MergeTest, a_late_leaseholder_does_not_publish_an_absorbed_range) {
  form_pair();
  const range::RangeDescriptor stale = store(0).find(kRight)->descriptor();
  const Timestamp before = store(0).clock().now();
  ASSERT_TRUE(merge().ok());
  range::SystemKv& system = cluster->node(0)->system();
  EXPECT_FALSE(cluster->run(0, range::publish(&store(0), &system, stale)).ok());
  const Bytes key = range::keys::directory_key(stale.span.start);
  EXPECT_FALSE(cluster->run(0, system.put(key, encode(stale), Timestamp(), before)).ok());
  expect_settled(3, "first");
}

TEST_F(MergeTest, a_part_is_looked_up_in_the_receipt_of_its_time) {
  form_pair();
  range::SystemKv* system = &cluster->node(0)->system();
  const Term term(5);
  for (const uint64_t born : {10, 30}) {
    const range::MergeReceipt receipt{1,    RangeId(born),   "k",
                                      born, Timestamp(born), {{term, Timestamp(born + 5)}}};
    ASSERT_TRUE(cluster->run(0, range::write_receipt(system, receipt)).ok());
  }
  for (const uint64_t stamp : {15, 16, 35, 36}) {
    EXPECT_EQ(*cluster->run(0, range::part_in_receipt(system, {"k", term, Timestamp(stamp)})),
              stamp % 5 == 0);
  }
}

TEST_F(MergeTest, the_allocator_gathers_quiet_ranges_and_leaves_a_pinned_border) {
  SimCluster::Options options;
  options.node.upkeep.placement.rest = seconds(3);
  options.node.upkeep.placement.merge_after = seconds(90);
  form_pair(std::move(options));
  for (uint64_t at = 1; at < 10; ++at) split(at, RangeId(500 + at), at != 5);
  for (int added = 0; added < 3; ++added) cluster->start(cluster->add_host());
  world->run_for(seconds(60));
  EXPECT_EQ(ranges(), 13u);
  EXPECT_GT(store(5).replicas().size(), 3u);
  // The merges change the balance. If that moves the allocator, it begins the wait again.
  world->run_for(seconds(60 + 90));
  expect_settled(4, "first");
  EXPECT_EQ(unbalanced(*cluster), "");
}

}  // namespace
}  // namespace quorate::sim
