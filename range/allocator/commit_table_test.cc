#include "range/allocator/commit_table.h"

#include <gtest/gtest.h>

#include "range/allocator/range_table.h"
#include "range/keys.h"
#include "range/route/commit_sampler.h"

namespace quorate::range {
namespace {

class CommitTableTest : public ::testing::Test {
 protected:
  void add(size_t samples, std::initializer_list<uint64_t> ranges, uint64_t weight = 100) {
    SampledCommit commit;
    for (const uint64_t range : ranges) commit.ranges.emplace_back(range);
    table.add({std::vector(samples, commit), weight});
  }
  // Of ranges 1 to 6, a digit each.
  std::string groups() {
    table.age({});
    std::string out;
    for (uint64_t n = 1; n <= 6; ++n) out += std::to_string(table.group_of(RangeId(n)).value);
    return out;
  }

  CommitTable table{PlacementOptions()};
};

TEST_F(CommitTableTest, ties_make_groups_and_a_range_that_all_write_joins_none) {
  add(20, {1, 4, 6});
  add(20, {2, 4});
  add(20, {3, 5, 6});
  add(60, {6});
  EXPECT_EQ(groups(), "113130");
}

TEST_F(CommitTableTest, few_commits_or_samples_tie_nothing) {
  add(100, {1, 2}, 1);
  add(3, {3, 4}, 10'000);
  EXPECT_EQ(groups(), "000000");
}

TEST_F(CommitTableTest, a_tie_outlasts_a_dip_but_fades) {
  add(20, {1, 2});
  EXPECT_EQ(groups(), "110000");
  add(80, {1});
  EXPECT_EQ(groups(), "110000");
  table.age(std::chrono::minutes(1));
  EXPECT_EQ(groups(), "000000");
}

TEST_F(CommitTableTest, a_bounded_sample_stands_for_all_commits_and_omits_what_they_read) {
  CommitSampler sampler;
  for (TxnId txn{0, 1}; txn.low <= 10'000; ++txn.low)
    sampler.note(txn, {{"b", RangeId(2)}, {"a", RangeId(1)}, {"c", RangeId()}});
  const CommitSample sample = sampler.take({});
  EXPECT_LE(sample.commits.size(), CommitSampler::kCommitsMax);
  EXPECT_NEAR(static_cast<double>(sample.commits.size() * sample.weight), 10'000, 2'000);
  table.add(sample);
  EXPECT_EQ(groups(), "110000");
}

TEST(RangeOfGroup, keeps_its_clients_when_its_lease_moves) {
  const PlacementOptions options;
  RangeTable ranges(options, 0);
  RangeReport range{RangeId(7), {"a", "b"}, Term(1), 1};
  NodeReport report{.node = NodeId(1), .sequence = 1, .ranges = {range}};
  report.ranges[0].requests = report.ranges[0].gateway_requests = 500;
  report.ranges[0].gateway = NodeId(2);
  report.commits = {std::vector(50, SampledCommit{{RangeId(7), RangeId(8)}}), 100};
  ranges.take(report, {});
  ranges.average_loads(1, options.round);
  range.term = Term(2);
  ranges.take({.node = NodeId(2), .sequence = 1, .ranges = {range}}, {});
  placement::ClusterState state;
  ranges.fill(state, {});
  EXPECT_EQ(state.ranges.at(0).leaseholder, NodeId(2));
  EXPECT_EQ(state.ranges.at(0).gateway, NodeId(2));
  EXPECT_EQ(state.ranges.at(0).gateway_share, 1);
}

TEST(IndexBorder, lies_between_parts_of_two_indexes) {
  const Bytes a = keys::index_prefix(TableId(100), IndexId(1));
  const Bytes b = keys::index_prefix(TableId(100), IndexId(2));
  EXPECT_EQ(index_border({a + "3", b + "2"}), b);
  EXPECT_EQ(index_border({a + "3", b}), "");
  EXPECT_EQ(index_border({a, b + "2"}), "");
  EXPECT_EQ(index_border({a + "2", a + "3"}), "");
  EXPECT_EQ(index_border({a + "2", ""}), "");
  EXPECT_EQ(index_border({keys::index_prefix(TableId(1), IndexId(1)) + "3", b + "2"}), "");
}

}  // namespace
}  // namespace quorate::range
