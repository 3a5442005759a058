#include "storage/prefetcher.h"

#include <gtest/gtest.h>

#include "storage/testing/store_world.h"

namespace quorate::storage {
namespace {

TEST(Prefetcher, a_large_store_is_cold_from_the_first_faults_until_the_readers_meet_none) {
  static uint64_t faults = 0;
  testing::StoreWorld s(1);
  s.options.major_faults = [] { return faults; };
  ASSERT_TRUE(s.open().ok());
  const auto after_requests = [&](uint64_t faults_each) {
    for (int i = 0; i < 200; ++i, faults += faults_each) s.engine->prefetcher_if_cold();
    for (int i = 0; i < 100; ++i) s.engine->prefetcher_if_cold();
    return s.engine->prefetcher_if_cold();
  };
  EXPECT_EQ(after_requests(1), nullptr);
  s.checkpoint_disk->synced->bytes += 100u << 20;
  EXPECT_EQ(after_requests(0), nullptr);
  Prefetcher* const prefetcher = after_requests(1);
  ASSERT_NE(prefetcher, nullptr);
  const std::vector<Prefetcher::Read> reads = {{{"a", ""}}, {{"b", "c"}, 10, true}};
  s.env->run(prefetcher->fetch(reads, {}, runtime::Instant::never()));
  EXPECT_TRUE(prefetcher->is_warm("a", 0));
  EXPECT_TRUE(prefetcher->is_warm(reads[1]));
  EXPECT_FALSE(prefetcher->is_warm("b", 0));
  for (int i = 0; i < 1100; ++i)
    s.env->run(prefetcher->fetch(reads, {}, runtime::Instant::never()));
  EXPECT_EQ(after_requests(0), nullptr);
}

TEST(Prefetcher, few_reads_of_a_kind_that_meets_no_faults_are_fetched_until_one_does) {
  static uint64_t faults = 0, faults_a_look = 0;
  testing::StoreWorld s(1);
  s.options.major_faults = [] { return faults += faults_a_look; };
  ASSERT_TRUE(s.open().ok());
  s.checkpoint_disk->synced->bytes += 100u << 20;
  faults_a_look = 100;
  Prefetcher* const prefetcher = s.engine->prefetcher_if_cold();
  ASSERT_NE(prefetcher, nullptr);
  int serial = 0;
  const auto fetched_of_1000 = [&](uint32_t kind, bool has_faults) {
    faults_a_look = has_faults ? 1 : 0;
    int fetched = 0;
    for (int i = 0; i < 1000; ++i) {
      const Prefetcher::Read read{.span = {std::to_string(++serial), {}}, .kind = kind};
      if (prefetcher->is_warm(read)) continue;
      s.env->run(prefetcher->fetch({read}, {}, runtime::Instant::never()));
      ++fetched;
    }
    return fetched;
  };
  EXPECT_LT(fetched_of_1000(1, false), 100);
  EXPECT_EQ(fetched_of_1000(2, true), 1000);
  EXPECT_LT(fetched_of_1000(1, false), 30);
  EXPECT_GT(fetched_of_1000(1, true), 800);
}

}  // namespace
}  // namespace quorate::storage
