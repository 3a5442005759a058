#include "base/shared_map.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace quorate {
namespace {

struct MapVersion {
  SharedMap<int, int> shared;
  std::map<int, int> model;
};

std::vector<int> differing_keys(const std::map<int, int>& a, const std::map<int, int>& b) {
  std::vector<std::pair<int, int>> entries;
  std::ranges::set_symmetric_difference(a, b, std::back_inserter(entries));
  std::vector<int> keys;
  for (const auto& [key, value] : entries)
    if (keys.empty() || keys.back() != key) keys.push_back(key);
  return keys;
}

TEST(SharedMapTest, every_version_keeps_its_entries_while_its_copies_change) {
  std::minstd_rand random(1);  // NOLINT(cert-msc32-c, cert-msc51-cpp)
  std::vector<MapVersion> versions(1);
  for (int round = 0; round < 60; ++round) {
    MapVersion next = versions[versions.size() - 1 - random() % 2 % versions.size()];
    // Runs of keys make nodes split, and make them empty.
    const int first = static_cast<int>(random() % 800);
    const bool erases = round % 3 == 2;
    for (int key = first; key < first + 300; key += 1 + round % 2) {
      if (erases) {
        next.shared.erase(key);
        next.model.erase(key);
      } else {
        next.shared.put(key, round);
        next.model[key] = round;
      }
    }
    EXPECT_EQ(next.shared.differences(versions.back().shared),
              differing_keys(next.model, versions.back().model));
    versions.push_back(std::move(next));
  }
  for (const MapVersion& v : versions) {
    const std::vector<std::pair<int, int>> entries(v.model.begin(), v.model.end());
    EXPECT_TRUE(std::ranges::equal(v.shared, entries));
    for (int key = -1; key < 1200; key += 7)
      EXPECT_EQ(v.shared.find(key) != nullptr, v.model.contains(key));
  }
}

TEST(SharedMapTest, a_change_copies_only_its_own_path) {
  SharedMap<int, int> before;
  for (int key = 0; key < 1000; ++key) before.put(key, key);
  SharedMap<int, int> after = before;
  after.put(1, -1);
  EXPECT_EQ(before.get(1), 1);
  EXPECT_NE(after.find(2), before.find(2));
  EXPECT_EQ(after.find(500), before.find(500));
  for (int key = 0; key < 1000; ++key) after.erase(key);
  EXPECT_TRUE(after.empty());
  after.put(5, 5);
  EXPECT_EQ(after.differences(before).size(), 999);
}

TEST(SharedMapTest, a_change_and_its_difference_take_few_steps_in_a_large_map) {
  SharedMap<int, int> before;
  for (int key = 0; key < 50'000; ++key) before.put(2 * key, key);
  const uint64_t steps = shared_map_steps;
  SharedMap<int, int> after = before;
  after.put(777, 1);
  after.erase(90'000);
  EXPECT_EQ(after.differences(before), (std::vector{777, 90'000}));
  EXPECT_LT(shared_map_steps - steps, 400);
}

}  // namespace
}  // namespace quorate
