#include "range/cluster/link_speed.h"

#include <gtest/gtest.h>

namespace quorate::range {
namespace {

struct MeasuredLink {
  // Returns for how many of the rounds it was slow.
  int run(int rounds, int round_trip_ms, uint64_t bytes_a_round = 0) {
    int slow = 0;
    for (int i = 0; i < rounds; ++i) {
      now = now + std::chrono::milliseconds(500);
      speed.note(std::chrono::milliseconds(round_trip_ms), bytes += bytes_a_round, now);
      slow += speed.is_slow();
    }
    return slow;
  }
  LinkSpeed speed;
  runtime::Instant now;
  uint64_t bytes = 0;
};

TEST(LinkSpeed, a_distant_link_a_busy_one_and_one_late_answer_are_not_slow) {
  MeasuredLink link;
  EXPECT_EQ(link.run(20, 400), 0);
  EXPECT_EQ(link.run(20, 3'000, 5 << 20), 0);
  EXPECT_EQ(link.run(1, 1'500) + link.run(20, 1), 0);
}

TEST(LinkSpeed, each_relapse_doubles_the_time_until_a_link_is_trusted) {
  MeasuredLink link;
  for (const int rounds : {4, 8, 16}) {
    EXPECT_EQ(link.run(3, 800), 1);
    EXPECT_EQ(link.run(20, 1), rounds);
  }
}

}  // namespace
}  // namespace quorate::range
