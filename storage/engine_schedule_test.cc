#include <fmt/format.h>
#include <gtest/gtest.h>

#include "storage/testing/store_world.h"

namespace quorate::storage {
namespace {

class EngineSchedule : public ::testing::Test {
 protected:
  static constexpr RangeId kOwnRange{7};
  static Bytes row_key(uint64_t n) { return fmt::format("k{:06}", n); }

  void open_large() {
    s.options.memtable_bytes = 32u << 10;
    s.options.large_memtable_bytes = 2u << 20;
    s.options.entry_cache_bytes = 16u << 10;
    ASSERT_TRUE(s.open().ok());
  }
  void write(uint64_t from, uint64_t to) {
    WriteBatch batch;
    ++now;
    for (uint64_t n = from; n < to; ++n)
      batch.put_version(row_key(n), Timestamp(now), Bytes(100, 'x'));
    s.commit(kOwnRange, batch);
    ASSERT_TRUE(s.sync().ok());
  }
  // One large memtable and a little, in versions of a hundred rows.
  void overfill() {
    while (s.engine->memtable_use().bytes < s.options.large_memtable_bytes * 9 / 8) write(0, 100);
  }
  uint64_t metric(const std::string& name) {
    return s.env->env().metrics->counter("quorate_" + name).value();
  }
  void wait(int seconds) { s.world.run_for(std::chrono::seconds(seconds)); }

  // Of a writer that is much faster than the checkpoint.
  runtime::Duration longest_wait() {
    s.options.checkpoint_rows = 200;
    s.options.log_retained_bytes = 64u << 20;
    EXPECT_TRUE(s.open().ok());
    auto& faults = s.env->disk().faults();
    faults.blocking_min = faults.blocking_max = std::chrono::milliseconds(200);
    runtime::Duration longest{0};
    for (uint64_t n = 0; metric("checkpoints_total") < 2; n += 20) {
      const runtime::Instant began = s.world.now();
      EXPECT_TRUE(s.env->run(s.engine->wait_for_pace({}, runtime::Instant::never())).ok());
      longest = std::max(longest, s.world.now() - began);
      write(n, n + 20);
    }
    return longest;
  }

  testing::StoreWorld s{1};
  uint64_t now = 0;
};

TEST_F(EngineSchedule, a_fast_writer_waits_briefly) {
  EXPECT_LT(longest_wait(), std::chrono::milliseconds(300));
}

TEST_F(EngineSchedule, without_a_pace_it_waits_for_seconds) {
  s.options.paces_writes = false;
  EXPECT_GT(longest_wait(), std::chrono::seconds(2));
}

TEST_F(EngineSchedule, a_large_memtable_rests_until_it_needs_no_history) {
  open_large();
  overfill();
  wait(30);
  EXPECT_EQ(metric("checkpoints_total"), 0u);
  s.engine->set_gc_threshold(KeySpan::all(), Timestamp(now));
  wait(1);
  EXPECT_EQ(metric("checkpoint_rows_total"), 100u);
  EXPECT_EQ(metric("checkpoint_history_rows_total"), 0u);
}

TEST_F(EngineSchedule, readers_go_ahead_of_a_checkpoint_only_while_it_meets_faults) {
  // The writer and each reader look at their faults twice.
  static uint64_t looks = 0, faults = 0, faults_between_looks = 0;
  s.options.major_faults = [] { return ++looks, faults += faults_between_looks; };
  ASSERT_TRUE(s.open().ok());
  const auto readers_of_checkpoint = [this] {
    write(0, 100);
    looks = 0;
    EXPECT_TRUE(s.checkpoint().ok());
    return looks / 2 - 1;
  };
  EXPECT_EQ(readers_of_checkpoint(), 0u);
  faults_between_looks = 100;
  readers_of_checkpoint();
  EXPECT_GE(readers_of_checkpoint(), 16u);
  faults_between_looks = 0;
  for (int i = 0; i < 10; ++i) readers_of_checkpoint();
  EXPECT_EQ(readers_of_checkpoint(), 0u);
}

TEST_F(EngineSchedule, a_threshold_that_stays_gets_its_history) {
  open_large();
  overfill();
  wait(50);
  EXPECT_EQ(metric("checkpoints_total"), 1u);
  EXPECT_TRUE(s.engine->view()->get(row_key(5), Timestamp(1))->has_value());
}

TEST_F(EngineSchedule, a_checkpoint_on_demand_takes_both_memtables) {
  open_large();
  overfill();
  ASSERT_TRUE(s.checkpoint().ok());
  EXPECT_EQ(s.engine->checkpointed_index(kOwnRange), LogIndex(now));
}

TEST_F(EngineSchedule, memtables_stay_small_on_a_disk_with_little_room) {
  s.checkpoint_disk->capacity = s.options.disk_reserve_bytes + (400u << 10);
  open_large();
  write(0, 500);
  wait(1);
  EXPECT_EQ(s.engine->checkpointed_index(kOwnRange), LogIndex(now));
}

TEST_F(EngineSchedule, a_restart_applies_from_memory_and_soon_shortens_the_log) {
  open_large();
  overfill();
  s.crash();
  open_large();
  const auto entries = s.log().entries(kOwnRange, LogIndex(1), LogIndex(now + 1), SIZE_MAX);
  ASSERT_TRUE(entries.ok());
  EXPECT_EQ(entries->size(), now);
  ASSERT_TRUE(s.replay(kOwnRange).ok());
  wait(12);
  EXPECT_EQ(s.engine->checkpointed_index(kOwnRange), LogIndex(now));
  EXPECT_FALSE(s.log().entries(kOwnRange, LogIndex(now), LogIndex(now + 1), SIZE_MAX).ok());
}

TEST_F(EngineSchedule, statistics_count_new_rows_and_not_new_versions) {
  open_large();
  write(0, 6000);
  ASSERT_TRUE(s.checkpoint().ok());
  write(3000, 9000);
  EXPECT_NEAR(static_cast<double>(s.engine->span_stats(KeySpan::all()).rows), 9000, 400);
}

}  // namespace
}  // namespace quorate::storage
