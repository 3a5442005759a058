#include "range/serve/lease_history.h"

#include <gtest/gtest.h>

namespace quorate::range {
namespace {

class LeaseHistoryTest : public ::testing::Test {
 protected:
  static constexpr StoreId kA{1}, kB{2}, kC{3};

  // The next lease begins one tick after `until`, and takes over one tick later.
  static LeaseHistory moved(const LeaseHistory& from, const KeySpan& span, uint64_t until,
                            StoreId to) {
    LeaseHistory next(to, Timestamp(until + 1));
    next.take_over(from.hand_over(span, Timestamp(until)), Timestamp(until + 2));
    return next;
  }
  static ObservedClock at(StoreId store, uint64_t clock) { return {store, Timestamp(clock)}; }
  static uint64_t bound(const LeaseHistory& history, const KeySpan& span,
                        const std::vector<ObservedClock>& clocks) {
    return history.bound(span, clocks).packed;
  }

  const KeySpan whole{"a", ""}, left{"a", "m"}, right{"m", ""};
  const uint64_t none = Timestamp::max().packed;
  const LeaseHistory first{kA, Timestamp(10)};
};

TEST_F(LeaseHistoryTest, the_clock_of_the_leaseholder_of_its_time_stays_the_bound) {
  const LeaseHistory third = moved(moved(first, whole, 100, kB), whole, 200, kC);
  EXPECT_EQ(bound(third, whole, {at(kA, 50)}), 50u);
  EXPECT_EQ(bound(third, whole, {at(kA, 50), at(kB, 20), at(kC, 20)}), 50u);
  EXPECT_EQ(bound(third, whole, {at(kA, 110), at(kB, 150), at(kC, 20)}), 150u);
  EXPECT_EQ(bound(third, whole, {at(kA, 110), at(kB, 210), at(kC, 250)}), 250u);
}

TEST_F(LeaseHistoryTest, a_clock_from_before_a_lease_leaves_the_earlier_leases_uncertain) {
  const LeaseHistory second = moved(first, whole, 100, kB);
  EXPECT_EQ(bound(second, whole, {at(kA, 5)}), 10u);
  EXPECT_EQ(bound(second, whole, {at(kB, 20)}), 100u);
}

TEST_F(LeaseHistoryTest, a_clock_from_after_a_lease_or_of_a_bystander_tells_nothing) {
  const LeaseHistory second = moved(first, whole, 100, kB);
  EXPECT_EQ(bound(second, whole, {at(kA, 100), at(kC, 20)}), none);
}

TEST_F(LeaseHistoryTest, a_merged_range_needs_a_bound_for_both_halves) {
  const LeaseHistory other(kB, Timestamp(10));
  LeaseHistory merged(kC, Timestamp(300));
  merged.take_over(moved(first, left, 100, kC).hand_over(left, Timestamp(298)), Timestamp(301));
  merged.take_over(moved(other, right, 200, kC).hand_over(right, Timestamp(299)), Timestamp(302));
  EXPECT_EQ(bound(merged, whole, {at(kA, 50), at(kB, 60)}), 60u);
  EXPECT_EQ(bound(merged, whole, {at(kA, 50)}), none);
  EXPECT_EQ(bound(merged.part(left), left, {at(kA, 50)}), 50u);
}

TEST_F(LeaseHistoryTest, a_merge_keeps_one_copy_of_what_the_halves_of_a_split_share) {
  const LeaseHistory parent = moved(first, whole, 100, kB);
  LeaseHistory merged(kB, Timestamp(300));
  merged.take_over(parent.hand_over(left, Timestamp(298)), Timestamp(301));
  merged.take_over(parent.part(right).hand_over(right, Timestamp(299)), Timestamp(302));
  EXPECT_EQ(merged.hand_over(whole, Timestamp(400)).size(), 4u);
}

TEST_F(LeaseHistoryTest, the_oldest_moves_are_forgotten) {
  const KeySpan wide{Bytes(4'000, 'a'), ""};
  LeaseHistory history = moved(first, wide, 100, kB);
  for (uint64_t n = 2; n < 50; ++n) history = moved(history, wide, 100 * n, n % 2 == 0 ? kC : kB);
  EXPECT_LT(history.hand_over(wide, Timestamp(5'000)).size(), 40u);
  EXPECT_EQ(bound(history, wide, {at(kA, 50)}), none);
  EXPECT_EQ(bound(history, wide, {at(kC, 4'850)}), 4'850u);
}

}  // namespace
}  // namespace quorate::range
