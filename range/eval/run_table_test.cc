#include "range/eval/run_table.h"

#include <gtest/gtest.h>

#include <random>

namespace quorate::range {
namespace {

Bytes row_key(uint64_t n) { return std::to_string(100'000 + n); }

void put_run(RunTable& table, uint64_t first, uint64_t last, uint64_t sequence) {
  RunRecord run;
  run.first = row_key(first);
  run.last = row_key(last);
  table.put(run_key(run.first, run.txn, sequence), run);
}

TEST(RunTable, a_search_begins_at_the_run_that_has_the_key) {
  RunTable table;
  for (uint64_t i = 0; i < 1000; ++i) put_run(table, i * 37 % 1000 * 10, i * 37 % 1000 * 10 + 9, i);
  for (uint64_t n = 0; n < 10'000; ++n)
    ASSERT_TRUE(table.from(row_key(n)).front().second.covers(row_key(n))) << n;
  EXPECT_TRUE(table.from(row_key(10'000)).empty());
}

TEST(RunTable, a_search_skips_no_run_that_reaches_the_key) {
  std::mt19937 random(1);
  RunTable table;
  for (int step = 0; step < 2000; ++step) {
    const bool grows = step / 50 % 2 == 0;
    if (table.empty() || random() % 4 < (grows ? 3u : 1u)) {
      const uint64_t first = random() % 60;
      const uint64_t length = random() % (step % 7 == 0 ? 40 : 4);
      put_run(table, first, first + length, random() % 2);
    } else {
      const auto at = static_cast<ptrdiff_t>(random() % table.size());
      table.remove(Bytes(std::next(table.runs().begin(), at)->first));
    }
    for (uint64_t n = 0; n < 100; ++n) {
      const auto reaches = [key = row_key(n)](const auto& run) { return run.second.last >= key; };
      ASSERT_EQ(std::ranges::count_if(table.from(row_key(n)), reaches),
                std::ranges::count_if(table.runs(), reaches));
    }
  }
}

}  // namespace
}  // namespace quorate::range
