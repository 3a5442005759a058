#include "range/route/range_cache.h"

#include <gtest/gtest.h>

namespace quorate::range {
namespace {

RangeDescriptor lettered_range(char letter, uint64_t generation = 1) {
  return {RangeId(letter), {Bytes(1, letter), Bytes(1, static_cast<char>(letter + 1))}, generation};
}

std::string cached_letters(const RangeCache& cache) {
  std::string letters;
  for (char letter = 'a'; letter <= 'z'; ++letter)
    if (cache.by_key(Bytes(1, letter)) != nullptr) letters += letter;
  return letters;
}

TEST(RangeCache, a_full_one_drops_one_range_for_each_new_one) {
  RangeCache cache(4);
  for (char letter : {'a', 'b', 'c', 'd'}) cache.learn(lettered_range(letter));
  cache.set_leaseholder(RangeId('a'), NodeId(1));
  cache.learn(lettered_range('c', 2));
  EXPECT_EQ(cached_letters(cache), "abcd");

  const uint64_t version = cache.version();
  cache.learn(lettered_range('e'));
  EXPECT_EQ(cached_letters(cache), "bcde");
  EXPECT_EQ(cache.leaseholder(RangeId('a')), NodeId());
  EXPECT_GT(cache.version(), version);

  // One that comes back waits for its next turn.
  for (char letter : {'a', 'f'}) cache.learn(lettered_range(letter));
  EXPECT_EQ(cached_letters(cache), "adef");
}

}  // namespace
}  // namespace quorate::range
