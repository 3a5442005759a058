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
  EXPECT_TRUE(prefetcher->is_recent(BytesView("a")));
  EXPECT_TRUE(prefetcher->is_recent(reads[1]));
  EXPECT_FALSE(prefetcher->is_recent(BytesView("b")));
  for (int i = 0; i < 1100; ++i)
    s.env->run(prefetcher->fetch(reads, {}, runtime::Instant::never()));
  EXPECT_EQ(after_requests(0), nullptr);
}

}  // namespace
}  // namespace quorate::storage
