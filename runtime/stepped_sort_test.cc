#include "runtime/stepped_sort.h"

#include <gtest/gtest.h>

#include "runtime/sim/sim_env.h"

namespace quorate::runtime {
namespace {

using SortItem = std::pair<uint64_t, size_t>;  // a key, and the place at which it came

Task<Status> count_pause(size_t* pauses, size_t allowed) {
  co_return ++*pauses > allowed ? cancelled() : Status();
}

class SteppedSort : public testing::Test {
 protected:
  static bool before(const SortItem& a, const SortItem& b) { return a.first < b.first; }
  Status sort(size_t count, size_t pauses_allowed) {
    Random random(count);
    items.clear();
    for (size_t i = 0; i < count; ++i) items.emplace_back(random.below(1000), i);
    pauses = 0;
    const auto pause = [this, pauses_allowed] { return count_pause(&pauses, pauses_allowed); };
    return env.run(stepped_sort(&items, &before, pause));
  }
  SimWorld world{1};
  SimNodeEnv env{world, "n1"};
  std::vector<SortItem> items;
  size_t pauses = 0;
};

TEST_F(SteppedSort, is_stable_and_pauses_once_a_step) {
  for (size_t count :
       {size_t{0}, size_t{1}, kSortStepItems, kSortStepItems + 1, 5 * kSortStepItems - 3}) {
    ASSERT_TRUE(sort(count, SIZE_MAX).ok());
    EXPECT_EQ(items.size(), count);
    EXPECT_EQ(std::ranges::adjacent_find(items, std::greater_equal<>()), items.end()) << count;
    EXPECT_EQ(pauses > 0, count > kSortStepItems);
  }
  EXPECT_EQ(pauses, 4u + 3 * 5);  // between five sorts, and in three passes that merge
}

TEST_F(SteppedSort, ends_with_the_error_of_a_pause) {
  EXPECT_EQ(sort(5 * kSortStepItems, 6).code(), StatusCode::kCancelled);
  EXPECT_EQ(pauses, 7u);
}

// By eight bytes, then by eight more unless a text has no rank, then by comparison.
struct RankedTexts {
  using Level = size_t;
  const std::vector<Bytes>& texts;
  std::optional<uint64_t> rank(uint32_t i, Level level) const {
    if (level > 0 && texts[i].ends_with("\xff\xff\xff")) return std::nullopt;
    return rank_of_bytes(texts[i], level);
  }
  static Tie break_tie(uint64_t /*rank*/, Level* level) {
    return (*level += 8) < 16 ? Tie::kRankAgain : Tie::kCompare;
  }
  bool before(uint32_t a, uint32_t b) const { return texts[a] < texts[b]; }
};

TEST_F(SteppedSort, by_ranks_is_stable_too) {
  for (size_t count : {0, 1, 40, 3000, 140'000}) {
    Random random(count);
    std::vector<Bytes> texts(count);
    std::vector<Ranked> order;
    for (uint32_t i = 0; i < count; ++i) {
      for (uint64_t n = random.below(20); n > 0; --n) texts[i] += "\0a\xff"[random.below(3)];
      order.push_back({0, i});
    }
    const auto pause = [this] { return count_pause(&pauses, SIZE_MAX); };
    ASSERT_TRUE(env.run(ranked_sort(&order, RankedTexts{texts}, pause)).ok());
    const auto place = [&](Ranked r) { return std::pair(BytesView(texts[r.item]), r.item); };
    EXPECT_EQ(std::ranges::adjacent_find(order, std::greater_equal<>(), place), order.end())
        << count;
  }
}

}  // namespace
}  // namespace quorate::runtime
