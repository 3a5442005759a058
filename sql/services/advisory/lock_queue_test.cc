#include "sql/services/advisory/lock_queue.h"

#include <gtest/gtest.h>

#include "base/archive.h"

namespace quorate::sql::advisory {
namespace {

TEST(AdvisoryQueue, stored_form_is_frozen) {
  const Queue queue{{{1, 2}, 3, 4, 5, true, false, 6}};
  EXPECT_EQ(encode(queue), Bytes("\x01\x01\x02\x03\x04\x0a\x01\x00\x06", 9));
}

TEST(AdvisoryQueue, two_upgrades_have_one_victim) {
  const auto claim = [](uint64_t number, uint64_t session, bool shared) {
    return Claim{{1, 1}, number, session, 0, shared, false, number};
  };
  Queues queues;
  Queue& queue = queues[LockName()];
  queue = {claim(1, 1, true), claim(2, 2, true), claim(3, 1, false), claim(4, 2, false)};
  grant_waiters(queue);
  EXPECT_TRUE(queue[1].granted);
  EXPECT_FALSE(queue[2].granted);
  EXPECT_NE(find_cycle(queues, queue[2]), Cycle::kDeadlock);
  EXPECT_EQ(find_cycle(queues, queue[3]), Cycle::kDeadlock);
}

}  // namespace
}  // namespace quorate::sql::advisory
