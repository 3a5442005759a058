#include "txn/range_sender.h"

#include <gtest/gtest.h>

#include "range/testing/local_ranges.h"

namespace quorate::txn {
namespace {

// Has another descriptor in its cache for each key.
class ChangingCache : public range::LocalRanges {
 public:
  ChangingCache() : LocalRanges(1, {""}) {}
  const range::RangeDescriptor* cached(BytesView key) override { return &by_key.at(Bytes(key)); }

  runtime::Task<void> describe_groups(std::string* out) {
    RangeSender sender(*this, clock(), replica(0).env(), NodeId(1));
    std::vector<BytesView> keys;
    for (const auto& entry : by_key) keys.push_back(entry.first);
    const Result<std::vector<KeyGroup>> groups = co_await sender.group_keys(&keys, {});
    for (const KeyGroup& g : *groups)
      *out +=
          fmt::format("r{} {} {}; ", g.target.id.value, g.target.span.to_string(), g.end - g.begin);
  }

  std::map<Bytes, range::RangeDescriptor> by_key;
};

// A commit would take two such parts for its anchor's, and lose the writes of the first.
TEST(RangeSender, groups_stay_disjoint_when_a_merge_is_learned_halfway) {
  ChangingCache cache;
  cache.by_key["b"] = {RangeId(1), {"a", "c"}, 1};
  cache.by_key["d"] = {RangeId(1), {"a", "e"}, 5};
  cache.by_key["f"] = {RangeId(2), {"b", "g"}, 9};
  std::string groups;
  runtime::TaskScope tasks(cache.executor());
  tasks.spawn_now(cache.describe_groups(&groups));
  cache.world().run_for(std::chrono::milliseconds(1));
  EXPECT_EQ(groups, "r1 [a, e) 2; r2 [e, g) 1; ");
}

}  // namespace
}  // namespace quorate::txn
