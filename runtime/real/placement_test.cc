#include "runtime/real/placement.h"

#include <gtest/gtest.h>

#include <cmath>
#include <map>

#include "runtime/random.h"

namespace quorate::runtime {
namespace {

// A node whose threads are always busy, and whose rate depends on their number and on noise.
struct PlacedNode {
  // How many of the windows ran with each number of reactors.
  std::map<uint32_t, int> run(int windows, const std::map<uint32_t, double>& rates) {
    std::map<uint32_t, int> spent;
    for (int i = 0; i < windows; ++i) {
      const uint32_t n = placement.reactors();
      ++spent[n];
      now = now + std::chrono::milliseconds(150);
      loss = std::exchange(reactors, n) == n ? loss / 2 : loss_by_move;
      const double rate = rates.at(n) * (1 - loss) * std::pow(noise, 2 * random.uniform() - 1);
      placement.decide({now, rate, clients, n == 0 ? busy : store_busy, busy * n,
                        waiting * busy * std::max(n, 1u), free_cores});
    }
    return spent;
  }
  Placement placement{6};
  Random random{1};
  Instant now{std::chrono::hours(1)};
  size_t clients = 32;
  double busy = 1, store_busy = 0;  // the latter while sessions are spread
  double waiting = 0, free_cores = 4;
  double noise = 1;                   // a window's rate is off by up to this factor
  double loss_by_move = 0, loss = 0;  // shares of the rate; the latter halves with each window
  uint32_t reactors = 0;              // in the last window
};

// A trial that gains nothing ends when its second window is no better than its first.
constexpr int kWindowsOfATrial = 2;
const std::map<uint32_t, double> kScales = {{0, 100}, {2, 190}, {4, 350}, {6, 500}};

TEST(Placement, grows_while_that_pays_and_folds_when_the_load_falls) {
  PlacedNode node;
  EXPECT_GT(node.run(1000, kScales)[6], 980);
  node.busy = 0.1;
  node.run(4, kScales);
  EXPECT_EQ(node.placement.reactors(), 0u);
}

TEST(Placement, a_step_that_does_not_pay_is_tried_ever_more_seldom) {
  PlacedNode node;
  EXPECT_EQ(node.run(1000, {{0, 100}, {2, 100}})[2], 8 * kWindowsOfATrial);
  EXPECT_LE(node.run(1000, {{0, 100}, {2, 100}})[2], 2 * kWindowsOfATrial);
  EXPECT_GT(node.run(1000, {{0, 300}, {2, 500}, {4, 450}})[2], 970);
}

TEST(Placement, a_trial_waits_until_moved_sessions_have_planned_their_statements) {
  PlacedNode node{.placement = Placement(2), .loss_by_move = 0.7};
  EXPECT_GT(node.run(1000, {{0, 100}, {2, 140}})[2], 950);
}

TEST(Placement, a_small_gain_is_not_worth_it_where_the_store_does_much) {
  PlacedNode reads, writes;
  writes.store_busy = 1;
  const std::map<uint32_t, double> rates = {{0, 100}, {2, 112}, {4, 100}};
  EXPECT_GT(reads.run(1000, rates)[2], 965);
  EXPECT_GT(writes.run(1000, rates)[0], 970);
}

TEST(Placement, another_load_is_judged_anew) {
  PlacedNode node;
  node.run(1000, kScales);
  EXPECT_GT(node.run(100, {{0, 50}, {2, 45}, {4, 40}, {6, 35}})[0], 85);
}

// In runs of 15 s, with windows that differ by more than the gain.
TEST(Placement, noise_seldom_keeps_it_on_the_wrong_side) {
  for (const double with_two : {70.0, 140.0}) {
    int right = 0;
    for (uint64_t seed = 1; seed <= 100; ++seed) {
      PlacedNode node{.placement = Placement(2), .random = Random(seed), .noise = 1.35};
      right += node.run(100, {{0, 100}, {2, with_two}})[with_two > 100 ? 2 : 0];
    }
    EXPECT_GT(right, 8500) << with_two;
  }
}

TEST(Placement, spreads_only_where_a_core_is_free_and_folds_when_threads_wait) {
  PlacedNode node{.waiting = 0.5, .free_cores = 0.2};
  EXPECT_EQ(node.run(1000, kScales)[0], 1000);
  node.free_cores = 2;
  EXPECT_GT(node.run(1000, kScales)[6], 900);
  node.free_cores = 0;
  EXPECT_GT(node.run(1000, kScales)[0], 950);
}

TEST(Placement, needs_a_busy_thread_and_several_clients) {
  PlacedNode roomy, lonely;
  roomy.busy = 0.5;
  lonely.clients = 1;
  EXPECT_EQ(roomy.run(100, kScales)[0], 100);
  EXPECT_EQ(lonely.run(100, kScales)[0], 100);
}

}  // namespace
}  // namespace quorate::runtime
