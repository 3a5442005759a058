#include "replication/send/log_growth.h"

#include <gtest/gtest.h>

namespace quorate::replication {
namespace {

TEST(LogGrowth, counts_from_the_first_sample_that_is_not_earlier) {
  LogGrowth log;
  EXPECT_EQ(log.bytes_since(Timestamp(1)), 0u);
  log.sample(Timestamp(10), 100);
  log.sample(Timestamp(20), 300);
  log.sample(Timestamp(30), 700);
  EXPECT_EQ(log.bytes_since(Timestamp(10)), 600u);
  EXPECT_EQ(log.bytes_since(Timestamp(11)), 400u);
  EXPECT_EQ(log.bytes_since(Timestamp(31)), 0u);
  log.forget_before(Timestamp(20));
  EXPECT_EQ(log.bytes_since(Timestamp(20)), 400u);
}

TEST(LogGrowth, keeps_its_oldest_sample_and_never_reports_too_much) {
  constexpr uint64_t kLast = 5 * LogGrowth::kSamplesMax;
  LogGrowth log;
  for (uint64_t i = 1; i <= kLast; ++i) log.sample(Timestamp(i), i);
  EXPECT_EQ(log.bytes_since(Timestamp(1)), kLast - 1);
  for (uint64_t i = 1; i <= kLast; ++i) ASSERT_LE(log.bytes_since(Timestamp(i)), kLast - i);
}

}  // namespace
}  // namespace quorate::replication
