// Snapshots that are written in their place (safety: snapshot-in-place). What could go wrong: half
// of one stays, a neighbor loses rows, or the rows are written twice after all.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "runtime/sync.h"
#include "storage/engine_format.h"
#include "storage/testing/store_world.h"

namespace quorate::storage {
namespace {

class InPlaceTest : public ::testing::Test {
 protected:
  static constexpr RangeId kMoved{7}, kNeighbor{8};
  static Bytes key(int n) { return fmt::format("k{:03}", n); }

  // Rows 10 to 59 move. Odd ones are deleted, and every row has a history.
  void SetUp() override {
    from_.options.snapshot_chunk_bytes = 2'000;
    ASSERT_TRUE(from_.open().ok());
    ASSERT_TRUE(to_.open().ok());
    WriteBatch rows, neighbors;
    for (int n = 10; n < 60; ++n) {
      rows.put_version(key(n), Timestamp(5), Bytes(200, 'o'));
      if (n % 2 == 0)
        rows.put_version(key(n), Timestamp(7), Bytes(200, 'n'));
      else
        rows.delete_version(key(n), Timestamp(7));
    }
    rows.put(Keyspace::kRange, range_record_prefix(kMoved), "record");
    from_.commit(kMoved, rows);
    auto reader = from_.env->run(from_.engine->make_snapshot(kMoved, span_));
    ASSERT_TRUE(reader.ok());
    for (Bytes chunk; !(chunk = *from_.env->run((*reader)->next_chunk())).empty();)
      chunks_.push_back(chunk);
    ASSERT_GT(chunks_.size(), 6u);
    for (const int n : {9, 60}) neighbors.put_version(key(n), Timestamp(3), "neighbor");
    neighbors.put_version(key(20) + "a", Timestamp(3), "left by an earlier replica");
    to_.commit(kNeighbor, neighbors);
    writer_ = to_.engine->receive_in_place(kMoved, span_);
  }
  void add(size_t from, size_t to) {
    for (size_t i = from; i < to; ++i)
      ASSERT_TRUE(to_.env->run(writer_->add_chunk(chunks_[i])).ok());
  }
  void install() {
    ASSERT_TRUE(to_.env->run(writer_->install(kMoved, span_, LogIndex(40), Term(3))).ok());
  }
  void crash_and_open() {
    to_.env->crash(runtime::SimCrash::kPower);
    writer_.reset();
    to_.shut();
    ASSERT_TRUE(to_.open().ok());
  }
  // The checkpoint's keys that begin so.
  size_t stored(BytesView prefix) {
    return std::ranges::count_if(to_.checkpoint_disk->synced->rows,
                                 [&](const auto& row) { return row.first.starts_with(prefix); });
  }
  void expect_only_neighbors() {
    EXPECT_EQ(stored("d"), 2u);
    EXPECT_EQ(stored("h") + stored("x") + stored("r") + stored("mc"), 0u);
    EXPECT_TRUE(to_.engine->reservations(KeySpan::all()).empty());
  }

  testing::StoreWorld from_{1}, to_{2};
  const KeySpan span_{key(10), key(60)};
  std::vector<Bytes> chunks_;
  std::unique_ptr<Engine::SnapshotWriter> writer_;
};

TEST_F(InPlaceTest, rows_are_written_once_and_the_own_records_last) {
  add(0, chunks_.size());
  EXPECT_EQ(stored("d"), 52u);
  EXPECT_EQ(stored("x"), 1u);
  EXPECT_EQ(stored("r"), 0u);
  EXPECT_EQ(to_.engine->reservations(KeySpan::point(key(59))), std::vector{kMoved});
  install();
  EXPECT_TRUE(to_.engine->reservations(span_).empty());
  crash_and_open();
  EXPECT_EQ(to_.engine->applied_index(kMoved), LogIndex(40));
  EXPECT_EQ(stored("d"), 52u);
  EXPECT_EQ(stored("r"), 1u);
  EXPECT_EQ(stored("x") + stored("mc"), 0u);
  EXPECT_EQ(to_.engine->view()->get(key(11), Timestamp(6))->value().value, Bytes(200, 'o'));
}

TEST_F(InPlaceTest, the_record_that_began_the_replica_is_not_replayed_over_its_snapshot) {
  add(0, chunks_.size());
  to_.engine->log().reset(kMoved, ReplicaId(6), LogIndex(0), Term(0));
  std::vector<runtime::Task<Status>> both;
  both.push_back(writer_->install(kMoved, span_, LogIndex(40), Term(3)));
  both.push_back(to_.engine->log().sync());
  auto running = runtime::when_all(*to_.env->env().executor, std::move(both));
  for (const Status& done : to_.env->run(std::move(running))) ASSERT_TRUE(done.ok());
  crash_and_open();
  EXPECT_TRUE(to_.engine->log().damaged().empty());
  EXPECT_EQ(to_.engine->log().first_index(kMoved), LogIndex(41));
}

TEST_F(InPlaceTest, a_start_clears_half_a_snapshot) {
  add(0, chunks_.size());
  crash_and_open();
  expect_only_neighbors();
}

TEST_F(InPlaceTest, the_span_stays_reserved_until_an_abandoned_snapshot_is_cleared) {
  add(0, 3);
  writer_.reset();
  EXPECT_EQ(to_.engine->reservations(span_), std::vector{kMoved});
  to_.world.run_for(std::chrono::seconds(1));
  expect_only_neighbors();
}

TEST_F(InPlaceTest, a_slow_snapshot_is_spooled_and_stays_the_same) {
  auto reader = from_.env->run(from_.engine->make_snapshot(kMoved, span_));
  const auto spools = [this] {
    return from_.env->run(from_.env->env().disk->list("store/spool"))->size();
  };
  for (size_t i = 0; i < chunks_.size(); ++i) {
    EXPECT_EQ(spools(), i > 2 ? 1u : 0u);
    EXPECT_EQ(*from_.env->run((*reader)->next_chunk()), chunks_[i]);
    WriteBatch later;
    later.put_version(key(59), Timestamp(10 + i), "later");
    from_.commit(kMoved, later);
    ASSERT_TRUE(from_.checkpoint().ok());
    if (i == 2) from_.world.run_for(from_.options.memtable_age);
  }
  EXPECT_EQ(*from_.env->run((*reader)->next_chunk()), "");
  reader->reset();
  from_.world.run_for(std::chrono::seconds(1));
  EXPECT_EQ(spools(), 0u);
}

// Tombstones come before the versions that they hide.
TEST_F(InPlaceTest, the_threshold_of_an_earlier_replica_sweeps_nothing) {
  to_.engine->set_gc_threshold(span_, Timestamp(6));
  add(0, 1);
  to_.engine->set_gc_threshold({key(0), key(10)}, Timestamp(8));
  for (size_t i = 1; i < chunks_.size(); ++i) {
    add(i, i + 1);
    ASSERT_TRUE(to_.checkpoint().ok());
  }
  install();
  EXPECT_EQ(stored("h"), 50u);
}

}  // namespace
}  // namespace quorate::storage
