#include "range/upkeep/range_queue.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "runtime/sim/sim_env.h"
#include "runtime/sim/sim_world.h"
#include "runtime/sync.h"

namespace quorate::range {
namespace {

class RangeQueueTest : public ::testing::Test {
 protected:
  using Ids = std::vector<uint64_t>;

  runtime::Task<void> work(RangeId range) {
    began_.push_back(range.value);
    while (slow_.contains(range.value)) (void)co_await released_.wait();
  }
  void add(const Ids& ids) {
    for (uint64_t id : ids) queue_.add(RangeId(id));
  }
  void release(uint64_t id) {
    slow_.erase(id);
    released_.wake_all();
  }
  // The runs that have begun since the last call.
  Ids began() {
    world_.run_for(std::chrono::milliseconds(10));
    Ids out = std::exchange(began_, {});
    std::ranges::sort(out);
    return out;
  }

  runtime::SimWorld world_{1};
  runtime::SimNodeEnv env_{world_, "n1"};
  std::set<uint64_t> slow_;
  Ids began_;
  runtime::WaitList released_{env_.executor()};
  RangeQueue queue_{env_.executor(), [this](RangeId range) { return work(range); }};
};

TEST_F(RangeQueueTest, a_slow_range_holds_up_no_other) {
  slow_ = {1};
  add({1, 2, 3, 4, 5, 6, 7, 8});
  EXPECT_EQ(began(), (Ids{1, 2, 3, 4, 5, 6, 7, 8}));
}

TEST_F(RangeQueueTest, slow_ranges_keep_their_slots_for_one_step) {
  static_assert(RangeQueue::kRunsMax == 4);
  slow_ = {1, 2, 3, 4, 5, 6, 7, 8};
  add({1, 2, 3, 4, 5, 6, 7, 8, 9});
  EXPECT_EQ(began(), (Ids{1, 2, 3, 4}));
  queue_.next_step();
  EXPECT_EQ(began(), (Ids{5, 6, 7, 8}));
  release(1);  // it has no slot to give back
  EXPECT_EQ(began(), Ids());
  release(5);
  EXPECT_EQ(began(), Ids{9});
}

TEST_F(RangeQueueTest, a_range_begins_once_a_step) {
  add({1, 1});
  EXPECT_EQ(began(), Ids{1});
  add({1, 1});
  EXPECT_EQ(began(), Ids());
  queue_.next_step();
  EXPECT_EQ(began(), Ids{1});
  queue_.next_step();
  EXPECT_EQ(began(), Ids());
  add({1});
  EXPECT_EQ(began(), Ids{1});
}

TEST_F(RangeQueueTest, an_event_during_a_run_causes_one_more_after_it) {
  slow_ = {1};
  add({1});
  EXPECT_EQ(began(), Ids{1});
  for (int step = 0; step < 3; ++step) {
    add({1});
    queue_.next_step();
    EXPECT_EQ(began(), Ids());
  }
  release(1);
  EXPECT_EQ(began(), Ids{1});
  queue_.next_step();
  EXPECT_EQ(began(), Ids());
}

}  // namespace
}  // namespace quorate::range
