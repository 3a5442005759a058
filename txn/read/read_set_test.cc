#include "txn/read/read_set.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace quorate::txn {
namespace {

Bytes row(char table, uint32_t n) {
  Bytes key(1, table);
  for (int shift = 24; shift >= 0; shift -= 8) key.push_back(static_cast<char>(n >> shift));
  return key;
}

TEST(ReadSet, a_full_one_joins_rows_of_one_table_before_tables) {
  ReadSet set(64, 1 << 20);
  set.add_point(row('a', 1), 1, 1, Timestamp(5));
  set.add_point(row('c', 1), 1, 1, Timestamp(5));
  for (uint32_t n = 0; n < 10'000; ++n) set.add_point(row('e', 3 * n), 1, 1, Timestamp(5));
  set.add_point(row('g', 1), 1, 1, Timestamp(5));
  const std::vector<range::ReadSpan> reads = set.reads();
  EXPECT_LE(reads.size(), 64u);
  for (char table : {'a', 'c', 'g'}) {
    EXPECT_TRUE(std::any_of(reads.begin(), reads.end(), [&](const range::ReadSpan& r) {
      return r.span == KeySpan::point(row(table, 1));
    })) << table;
  }
  for (uint32_t n = 0; n < 10'000; ++n) {
    ASSERT_TRUE(std::any_of(reads.begin(), reads.end(), [&](const range::ReadSpan& r) {
      return r.span.contains(row('e', 3 * n));
    })) << n;
  }
}

TEST(ReadSet, points_are_advanced_sorted_and_left_out_where_covered) {
  ReadSet set(64, 1 << 20);
  set.add_point("d", 1, 1, Timestamp(5));
  set.add_span({"b", "c"}, 1, 1, Timestamp(5));
  ASSERT_EQ(set.reads().size(), 2u);
  for (const char* key : {"e", "a", "e", "a"}) set.add_point(key, 1, 1, Timestamp(5));
  set.advance(Timestamp(7));
  const auto reads = set.take([](BytesView key) { return key != "a"; });
  ASSERT_EQ(reads.size(), 2u);
  EXPECT_EQ(reads[0].span, KeySpan::point("a"));
  EXPECT_EQ(reads[0].from, Timestamp(7));
  EXPECT_EQ(reads[1].span.start, "b");
  EXPECT_TRUE(set.empty());
}

TEST(ReadSet, one_of_far_spans_alone_becomes_smaller_all_the_same) {
  ReadSet set(8, 1 << 20);
  for (int table = 'A'; table <= 'Z'; ++table)
    set.add_point(row(static_cast<char>(table), 1), 1, 1, Timestamp(5));
  EXPECT_LE(set.size(), 8u);
}

TEST(ReadSet, reads_with_other_tests_are_joined_only_without_them) {
  ReadSet set(4, 1 << 20);
  const auto add = [&set](Bytes value) {
    range::ReadSpan read{{"a", "z"}, Timestamp(5)};
    read.tests.push_back({0, range::ValueForm::kBytes, range::ColumnTest::kEqual, {value}});
    set.add(std::move(read));
  };
  const auto all = [&set] { return set.reads(); };
  for (const char* value : {"1", "1", "2"}) add(value);
  ASSERT_EQ(all().size(), 2u);
  for (const char* value : {"3", "4", "5"}) add(value);
  EXPECT_TRUE(std::ranges::any_of(all(), [](const auto& read) { return read.tests.empty(); }));
}

}  // namespace
}  // namespace quorate::txn
