#include "base/indexed_map.h"

#include <gtest/gtest.h>

#include <random>

namespace quorate {
namespace {

TEST(IndexedMap, agrees_with_a_plain_map) {
  std::map<int, int> plain{{1, 2}, {3, 4}};
  IndexedMap<int, int> indexed;
  indexed.assign(plain);
  std::minstd_rand random(1);
  for (int step = 0; step < 2000; ++step) {
    const int key = static_cast<int>(random() % 40);
    switch (random() % 3) {
      case 0:
        EXPECT_EQ(indexed.emplace(key, step).second, plain.emplace(key, step).second);
        break;
      case 1:
        EXPECT_EQ(++indexed[key], ++plain[key]);
        break;
      default:
        indexed.erase(key);
        plain.erase(key);
    }
    ASSERT_EQ(indexed.ordered(), plain);
    ASSERT_EQ(indexed.contains(key), plain.contains(key));
    ASSERT_EQ(indexed.find(key) == indexed.end(), !plain.contains(key));
  }
}

}  // namespace
}  // namespace quorate
