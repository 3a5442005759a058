// A wrong conversion reads or restores another moment than the one that was named.
#include "base/clock_offsets.h"

#include <gtest/gtest.h>

#include "base/testing/golden.h"

namespace quorate {
namespace {

constexpr int64_t kSecond = 1'000'000, kDay = 86'400 * kSecond, kStart = 20'000 * kDay;

Timestamp stamp(int64_t after) { return Timestamp::from_micros(kStart + after); }

TEST(ClockOffsets, without_a_change_timestamps_are_wall_times) {
  const ClockOffsets none;
  EXPECT_EQ(none.wall_micros(stamp(5)), kStart + 5);
  EXPECT_EQ(none.timestamp_at(kStart + 5, stamp(0)), stamp(5));
  EXPECT_EQ(none.timestamp_at(-1), Timestamp());
  EXPECT_EQ(none.timestamp_at(INT64_MAX).micros(), Timestamp::max().micros());
  EXPECT_EQ(none.running_for(kDay, stamp(0)), stamp(-kDay));
  EXPECT_EQ(none.digest(), 0u);
}

TEST(ClockOffsets, a_time_that_the_clocks_jumped_over_is_the_moment_before_the_jump) {
  const ClockOffsets resumed({{stamp(0), -kDay}});
  EXPECT_EQ(resumed.wall_micros(stamp(-1)), kStart - 1);
  EXPECT_EQ(resumed.wall_micros(stamp(7)), kStart + kDay + 7);
  EXPECT_EQ(resumed.timestamp_at(kStart - 9), stamp(-9));
  EXPECT_EQ(resumed.timestamp_at(kStart + kDay / 2), stamp(-1));
  EXPECT_EQ(resumed.timestamp_at(kStart + kDay + 7), stamp(7));
  EXPECT_EQ(resumed.running_for(kSecond, stamp(7)), stamp(7 - kSecond));
}

TEST(ClockOffsets, a_time_that_came_twice_is_its_latest_occurrence) {
  const ClockOffsets set_back({{stamp(0), 60 * kSecond}});
  const int64_t twice = kStart - 10 * kSecond;
  EXPECT_EQ(set_back.timestamp_at(twice, stamp(20 * kSecond)), stamp(-10 * kSecond));
  EXPECT_EQ(set_back.timestamp_at(twice, stamp(55 * kSecond)), stamp(50 * kSecond));
}

TEST(ClockOffsets, a_correction_gives_the_wrong_period_its_right_times) {
  for (const int64_t error : {kDay, -kDay}) {
    // Each node records each jump, and a real downtime of the same length came before.
    const ClockOffsets offsets({{stamp(-9 * kDay), 0, kDay},
                                {stamp(0), -error},
                                {stamp(900), -error + 40},
                                {stamp(60 * kSecond), 0},
                                {stamp(60 * kSecond + 700), 0}});
    for (const int64_t at : {-11 * kDay, -kDay, 30 * kSecond, 90 * kSecond}) {
      EXPECT_EQ(offsets.wall_micros(stamp(at)), kStart + at);
      EXPECT_EQ(offsets.timestamp_at(kStart + at, stamp(99 * kSecond)), stamp(at));
    }
  }
}

TEST(ClockOffsets, a_start_with_a_clock_that_is_ahead_makes_nothing_old) {
  // Two nodes record the leap. A minute later the clocks are corrected.
  const ClockOffsets wrong({{stamp(kDay), 0, kDay}, {stamp(kDay + 5), 0, kDay + 5}});
  EXPECT_EQ(wrong.running_for(30 * kSecond, stamp(kDay + 10 * kSecond)), stamp(-20 * kSecond - 5));
  const std::vector<ClockOffset> correction{{stamp(kDay + 60 * kSecond), kDay}};
  const ClockOffsets right = wrong.with(correction);
  EXPECT_EQ(right.wall_micros(stamp(-kSecond)), kStart - kSecond);
  EXPECT_EQ(right.wall_micros(stamp(kDay + kSecond)), kStart + kSecond);
  EXPECT_EQ(right.timestamp_at(kStart - kSecond), stamp(-kSecond));
  EXPECT_EQ(right.timestamp_at(kStart + kSecond), stamp(kDay + kSecond));
}

TEST(ClockOffsets, lists_converge_and_stay_bounded) {
  std::vector<ClockOffset> even, odd;
  for (int64_t n = 0; n < 2'000; ++n) (n % 2 == 0 ? even : odd).push_back({stamp(n * kDay), 7});
  const ClockOffsets a = ClockOffsets(even).with(odd), b = ClockOffsets(odd).with(even).with(odd);
  EXPECT_EQ(a.changes(), b.changes());
  EXPECT_EQ(a.digest(), b.digest());
  EXPECT_NE(a.digest(), ClockOffsets(even).digest());
  EXPECT_EQ(a.changes().size(), ClockOffsets::kChangesMax);
  EXPECT_EQ(a.wall_micros(stamp(kDay)), kStart + kDay - 7);
}

TEST(ClockOffsets, format) {
  expect_golden(ClockOffset{Timestamp(9), -2, 3}, "09000000000000000306");
}

}  // namespace
}  // namespace quorate
