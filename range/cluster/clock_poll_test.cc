#include "range/cluster/clock_poll.h"

#include <gtest/gtest.h>

namespace quorate::range {
namespace {

TEST(ClockPoll, a_node_that_confirms_every_asker_does_not_keep_two_times_apart) {
  constexpr int64_t kEarlier = 10'000'000, kLater = 11'166'000;
  const auto started = [](int64_t time) {
    return ClockPoll::Answer{.time = time, .floor = time, .has_started = true};
  };
  for (const auto& [own, other] : {std::pair(kEarlier, kLater), std::pair(kLater, kEarlier)}) {
    ClockPoll poll;
    poll.nodes = 3;
    poll.bound = 500'000;
    poll.waited_out = 5'000'000;
    poll.answers = {started(own), started(other), {.time = own, .has_started = false}};
    EXPECT_EQ(poll.choose_time().value().time, kLater);
  }
}

}  // namespace
}  // namespace quorate::range
