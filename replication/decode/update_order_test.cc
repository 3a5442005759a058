#include "replication/decode/update_order.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

namespace quorate::replication {
namespace {

// Applies them as a subscriber does. Gives the number of updates that were divided.
size_t apply_in_order(const std::vector<UniqueMoves>& updates) {
  std::set<Bytes> present, wanted;
  for (const UniqueMoves& u : updates) {
    present.insert(u.freed.begin(), u.freed.end());
    wanted.insert(u.taken.begin(), u.taken.end());
  }
  const std::vector<UpdatePart> parts = order_updates(updates);
  for (const auto& [kind, update] : parts) {
    for (const Bytes& key : updates[update].freed)
      EXPECT_TRUE(kind == UpdatePart::Kind::kInsert || present.erase(key) == 1);
    for (const Bytes& key : updates[update].taken)
      EXPECT_TRUE(kind == UpdatePart::Kind::kDelete || present.insert(key).second);
  }
  EXPECT_EQ(present, wanted);
  return parts.size() - updates.size();
}

TEST(UpdateOrder, a_chain_stays_whole_and_a_cycle_divides_one) {
  std::vector<UniqueMoves> updates(10'000);
  for (size_t i = 0; i < updates.size(); ++i)
    updates[i] = {{std::to_string(i)}, {std::to_string(i + 1)}};
  EXPECT_EQ(apply_in_order(updates), 0u);
  updates.back().taken = {"0"};
  EXPECT_EQ(apply_in_order(updates), 1u);
}

TEST(UpdateOrder, all_permutations_of_two_indexes) {
  std::string first = "abcd", second = "ABCD";
  do {
    std::vector<UniqueMoves> updates(4);
    for (size_t i = 0; i < 8; ++i) {
      const char from = "abcdABCD"[i], to = (first + second)[i];
      if (from == to) continue;
      updates[i % 4].freed.emplace_back(1, from);
      updates[i % 4].taken.emplace_back(1, to);
    }
    apply_in_order(updates);
  } while (std::ranges::next_permutation(first).found ||
           std::ranges::next_permutation(second).found);
}

TEST(UpdateOrder, unknown_conflicts_divide_all_but_a_lone_update) {
  EXPECT_EQ(apply_in_order({{{}, {}, 7}, {{}, {}, 8}, {{}, {}, 7}}), 2u);
}

}  // namespace
}  // namespace quorate::replication
