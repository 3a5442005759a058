#include "range/serve/key_sample.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::range {
namespace {

using ::testing::HasSubstr;

Bytes sampled_key(int n) { return "k" + std::to_string(1000 + n); }

// Transaction i touches the keys from first(i) to last(i).
template <class First, class Last>
std::vector<KeyExtent> sample_of(First first, Last last) {
  std::vector<KeyExtent> sample;
  for (int i = 0; i < 100; ++i) sample.push_back({sampled_key(first(i)), sampled_key(last(i))});
  return sample;
}
std::vector<KeyExtent> points_from(int from) {
  const auto at = [from](int i) { return from + i; };
  return sample_of(at, at);
}

TEST(KeySample, even_load_is_halved) {
  EXPECT_EQ(*choose_split(points_from(0), ""), sampled_key(50));
  EXPECT_TRUE(confirm_split(points_from(5), sampled_key(50)).ok());
}

TEST(KeySample, the_border_lies_where_no_transaction_crosses) {
  const auto sample = sample_of([](int i) { return i < 40 ? i : 100 + i; },
                                [](int i) { return i < 40 ? 99 : 300; });
  EXPECT_EQ(*choose_split(sample, ""), sampled_key(140));
}

TEST(KeySample, tells_why_no_split_helps) {
  const auto mostly_one = [](int i) { return i < 60 ? 70 : i; };
  EXPECT_THAT(choose_split(sample_of(mostly_one, mostly_one), "").status().message(),
              HasSubstr("one row"));
  const auto wide = sample_of([](int i) { return i; }, [](int i) { return 500 + i; });
  EXPECT_THAT(choose_split(wide, "").status().message(), HasSubstr("cross any border"));
  EXPECT_THAT(confirm_split(points_from(200), sampled_key(50)).message(),
              HasSubstr("PARTITION BY HASH"));
  EXPECT_FALSE(choose_split(points_from(0), sampled_key(90)).ok());
}

TEST(KeySample, a_transaction_counts_once_and_by_its_writes) {
  KeySample sample;
  for (uint64_t n = 1; n <= 2 * KeySample::kTransactions; ++n) {
    BatchRequest batch;
    batch.txn.id = {n, 1};
    batch.requests.emplace_back(GetRequest{{"a", "z"}});
    sample.add(batch);
    CommitRequest commit;
    for (const char* key : {"n", "m"}) commit.writes.emplace_back().key = key;
    batch.requests.emplace_back(std::move(commit));
    sample.add(batch);
  }
  const std::vector<KeyExtent> extents = sample.extents();
  ASSERT_EQ(extents.size(), KeySample::kTransactions);
  EXPECT_EQ(extents.back().least + extents.back().greatest, "mn");
}

}  // namespace
}  // namespace quorate::range
