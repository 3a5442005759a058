// What could go wrong: old versions pile up because no sweep ever reaches them.
#include "storage/gc_thresholds.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "storage/engine_format.h"
#include "storage/testing/store_world.h"

namespace quorate::storage {
namespace {

// Each round writes every row, lets all older rounds expire and takes one checkpoint.
size_t history_after_rounds(int ranges, int rows_per_range) {
  EngineOptions options;
  testing::StoreWorld s(1, options);
  EXPECT_TRUE(s.open().ok());
  for (uint64_t round = 1; round <= 5; ++round) {
    for (int range = 0; range < ranges; ++range) {
      const Bytes prefix = fmt::format("{:02}", range);
      WriteBatch batch;
      for (int row = 0; row < rows_per_range; ++row)
        batch.put_version(fmt::format("{}{:06}", prefix, row), Timestamp(10 * round), "v");
      s.commit(RangeId(1), batch);
      s.engine->set_gc_threshold(KeySpan::prefix(prefix), Timestamp(10 * round - 1));
    }
    EXPECT_TRUE(s.checkpoint().ok());
  }
  return std::ranges::count_if(s.checkpoint_disk->synced->rows,
                               [](const auto& row) { return row.first.front() == kHistory; });
}

TEST(Sweep, reaches_every_range) { EXPECT_EQ(history_after_rounds(8, 10), 80u); }

TEST(Sweep, keeps_up_with_writers) { EXPECT_EQ(history_after_rounds(1, 30'000), 30'000u); }

TEST(Sweep, goes_on_where_it_stopped_when_the_threshold_rises) {
  GcThresholds thresholds;
  thresholds.raise({"a", "m"}, Timestamp(1));
  thresholds.raise({"m", "z"}, Timestamp(1));
  thresholds.swept({{"a", "m"}, Timestamp(1), "f"});
  thresholds.raise({"a", "m"}, Timestamp(2));
  std::vector<Bytes> starts;
  while (!thresholds.due_sweeps().empty()) {
    starts.push_back(thresholds.due_sweeps().front().span.start);
    thresholds.swept(thresholds.due_sweeps().front());
  }
  EXPECT_EQ(starts, (std::vector<Bytes>{"f", "m", "a"}));
}

TEST(Sweep, a_forgotten_span_has_no_threshold_and_is_not_swept) {
  GcThresholds thresholds;
  thresholds.raise({"a", "z"}, Timestamp(5));
  thresholds.forget({"f", "m"});
  EXPECT_EQ(thresholds.at("e"), Timestamp(5));
  EXPECT_EQ(thresholds.at("f"), Timestamp());
  EXPECT_EQ(thresholds.at("m"), Timestamp(5));
  std::vector<KeySpan> spans;
  for (const auto& sweep : thresholds.due_sweeps()) spans.push_back(sweep.span);
  EXPECT_EQ(spans, (std::vector<KeySpan>{{"a", "f"}, {"m", "z"}}));
}

}  // namespace
}  // namespace quorate::storage
