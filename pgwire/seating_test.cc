#include "pgwire/seating.h"

#include <gtest/gtest.h>

namespace quorate::pgwire {
namespace {

// The reactors of connections whose packets arrive on `cpus`, after many statements.
std::vector<runtime::CoreId> seats_for(runtime::Spread spread, const std::vector<int>& cpus) {
  Seating seating;
  seating.change(std::move(spread));
  std::vector<Seating::Ticket> tickets(cpus.size());
  std::vector<runtime::CoreId> seats(cpus.size(), runtime::kStoreCore);
  for (uint32_t n = 0; n < 10 * Seating::kAnswersPerLook; ++n) {
    for (size_t i = 0; i < cpus.size(); ++i) {
      const runtime::RunningOn running(seats[i]);
      if (seating.is_due(&tickets[i]))
        seats[i] = seating.deal(&tickets[i], cpus[i]).value_or(seats[i]);
    }
  }
  return seats;
}

using Seats = std::vector<runtime::CoreId>;

TEST(Seating, connections_follow_their_packets) {
  EXPECT_EQ(seats_for({2, false, {4, 6}}, {6, 6, 4, 4}), (Seats{2, 2, 1, 1}));
  EXPECT_EQ(seats_for({3, false, {0, 1, 2}}, {1, 2, 0}), (Seats{2, 3, 1}));
}

TEST(Seating, packets_on_one_processor_leave_the_spread_even) {
  EXPECT_EQ(seats_for({2, false, {4, 6}}, {4, 4, 4, 4}), (Seats{1, 2, 1, 2}));
}

TEST(Seating, nobody_follows_packets_to_a_processor_without_a_reactor) {
  EXPECT_EQ(seats_for({2, false, {0, 1, 2, 3}}, {2, 3, -1, 9}), (Seats{1, 2, 1, 2}));
  EXPECT_EQ(seats_for({2, false, {}}, {1, 0}), (Seats{1, 2}));
}

}  // namespace
}  // namespace quorate::pgwire
