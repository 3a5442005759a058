#include "range/cluster/paths.h"

#include <gtest/gtest.h>

namespace quorate::range {
namespace {

using Numbers = std::vector<uint64_t>;

// Node n misses the nodes of missed[n - 1].
std::map<NodeId, LinkReport> link_reports(const std::vector<Numbers>& missed) {
  std::map<NodeId, LinkReport> out;
  for (const Numbers& numbers : missed) {
    LinkReport& report = out[NodeId(out.size() + 1)];
    for (const uint64_t n : numbers) report.missed.emplace_back(n);
  }
  return out;
}

Numbers path_between(const std::map<NodeId, LinkReport>& reports, uint64_t from, uint64_t to) {
  auto paths = shortest_paths(reports, NodeId(from));
  Numbers out;
  for (const NodeId id : paths[NodeId(to)]) out.push_back(id.value);
  return out;
}

TEST(Paths, BothEndsAvoidALinkThatFailsInOneDirection) {
  const auto reports = link_reports({{2}, {}, {}});
  EXPECT_EQ(path_between(reports, 1, 2), (Numbers{1, 3, 2}));
  EXPECT_EQ(path_between(reports, 2, 1), (Numbers{2, 3, 1}));
  EXPECT_EQ(path_between(reports, 1, 3), (Numbers{1, 3}));
}

TEST(Paths, NoWayLeadsToANodeThatOnlySends) {
  EXPECT_EQ(path_between(link_reports({{2, 3}, {}, {}}), 2, 1), Numbers());
}

TEST(Paths, AChainIsFollowedToItsEnd) {
  const auto reports = link_reports({{3, 4}, {4}, {}, {}});
  EXPECT_EQ(path_between(reports, 1, 4), (Numbers{1, 2, 3, 4}));
}

TEST(Paths, ANodeThatMayNotRelayIsReachedButNotPassed) {
  auto reports = link_reports({{4}, {}, {}, {}});
  reports[NodeId(2)].may_relay = false;
  EXPECT_EQ(path_between(reports, 1, 4), (Numbers{1, 3, 4}));
  EXPECT_EQ(path_between(reports, 1, 2), (Numbers{1, 2}));
  reports[NodeId(3)].may_relay = false;
  EXPECT_EQ(path_between(reports, 1, 4), Numbers());
}

}  // namespace
}  // namespace quorate::range
