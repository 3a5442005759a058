#include "runtime/real/placement.h"

#include <gtest/gtest.h>

#include <map>

namespace quorate::runtime {
namespace {

// A node whose threads are always busy, and whose rate depends on their number alone.
struct PlacedNode {
  // How many of the windows ran with each number of reactors.
  std::map<uint32_t, int> run(int windows, const std::map<uint32_t, double>& rates) {
    std::map<uint32_t, int> spent;
    for (int i = 0; i < windows; ++i) {
      const uint32_t n = placement.reactors();
      ++spent[n];
      now = now + std::chrono::milliseconds(300);
      placement.decide({now, rates.at(n), clients, n == 0 ? busy : 0, busy * n, idle});
    }
    return spent;
  }
  Placement placement{6};
  Instant now{std::chrono::hours(1)};
  size_t clients = 32;
  double busy = 1, idle = 1;
};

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
  EXPECT_EQ(node.run(1000, {{0, 100}, {2, 110}})[2], 5);
  EXPECT_GT(node.run(1000, {{0, 300}, {2, 500}, {4, 450}})[2], 970);
}

TEST(Placement, another_load_is_judged_anew) {
  PlacedNode node;
  node.run(1000, kScales);
  EXPECT_GT(node.run(100, {{0, 50}, {2, 45}, {4, 40}, {6, 35}})[0], 85);
}

TEST(Placement, needs_idle_cores_and_several_clients) {
  PlacedNode full, lonely;
  full.idle = 0.05;
  lonely.clients = 1;
  EXPECT_EQ(full.run(100, kScales)[0], 100);
  EXPECT_EQ(lonely.run(100, kScales)[0], 100);
}

}  // namespace
}  // namespace quorate::runtime
