#include "storage/dead_spans.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "storage/testing/store_world.h"

namespace quorate::storage {
namespace {

TEST(DeadSpans, adjoining_spans_serve_as_one_up_to_the_readers_time) {
  DeadSpans spans(1);
  spans.add({"b", "d", Timestamp(5)});
  spans.add({"d", "f", Timestamp(7)});
  spans.add({"g", "h", Timestamp(1)});
  EXPECT_FALSE(spans.next("a", Timestamp(4)));
  EXPECT_EQ(spans.next("a", Timestamp(9))->end, "f");
  EXPECT_EQ(spans.next("a", Timestamp(6))->end, "d");
  spans.note_write("c");
  EXPECT_EQ(spans.next("a", Timestamp(9))->end, "c");
  EXPECT_EQ(spans.next("c", Timestamp(9))->start, key_successor("c"));
}

// Mostly deleted rows, so that spans are long, and are cut and joined often.
TEST(DeadSpans, scans_agree_with_point_reads) {
  constexpr uint64_t kKeys = 60;
  const auto key = [](uint64_t n) { return fmt::format("k{:02}", n); };
  const auto time = [](uint64_t step) {
    return Timestamp(1).add_micros(static_cast<int64_t>(step) * 200'000);
  };
  testing::StoreWorld s(1);
  s.options.dead_span_rows = 2;
  ASSERT_TRUE(s.open().ok());
  runtime::Random random(5);
  std::unique_ptr<ReadView> view = s.engine->view();
  for (uint64_t step = 30; step < 3000; ++step) {
    WriteBatch batch;
    if (random.chance(0.1))
      batch.put_version(key(random.below(kKeys)), time(step), "v");
    else
      batch.delete_version(key(random.below(kKeys)), time(step));
    s.commit(RangeId(7), batch);
    if (step % 500 == 0) {
      ASSERT_TRUE(s.checkpoint().ok());
    }
    if (random.chance(0.7)) view = s.engine->view();
    const uint64_t from = random.below(kKeys), to = from + 1 + random.below(kKeys - from);
    RowIteratorOptions options;
    options.span = {key(from), key(to)};
    options.ts = time(step - random.below(10));
    options.with_deleted = random.chance(0.3);
    options.deleted_after = time(step - random.below(20));
    std::vector<Bytes> scanned, read;
    for (auto rows = view->rows(options); rows->valid(); rows->next())
      scanned.emplace_back(rows->key());
    for (uint64_t n = from; n < to; ++n) {
      const std::optional<Version> row = *view->get(key(n), options.ts);
      if (row && (!row->deleted || (options.with_deleted && row->ts > options.deleted_after)))
        read.push_back(key(n));
    }
    ASSERT_EQ(scanned, read) << step;
  }
}

}  // namespace
}  // namespace quorate::storage
