#include "sql/statistics/store.h"

#include <gtest/gtest.h>

#include "base/archive.h"
#include "sql/testing/stored_rows.h"

namespace quorate::sql {
namespace {

TEST(StatisticsStore, row_is_frozen) {
  const TableStatistics statistics{.storage = TableId(2),
                                   .taken = Timestamp(3),
                                   .automatic = true,
                                   .rows = 4,
                                   .columns = {{5, oid::kText, 0.5, 6, 7, {{"c", 0.25}}, {"b"}}}};
  txn::MapClient client;
  const auto txn = begin_with_statement(client);
  ASSERT_TRUE(statistics_store::add(txn.get(), statistics).ok());
  ASSERT_TRUE(run_task(client.executor(), txn->commit()).ok());
  EXPECT_EQ(stored_rows(client),
            "100000000c000100000000000000020000000000000003=0102030000000000000001000"
            "0000000001040010519000000000000e03f000000000000184007010163000000000000d"
            "03f010162");
  StatisticsCache cache;
  ASSERT_TRUE(run_task(client.executor(), statistics_store::refresh(&client, &cache)).ok());
  ASSERT_NE(cache.find(TableId(2)), nullptr);
  EXPECT_EQ(encode(*cache.find(TableId(2))), encode(statistics));
}

TEST(StatisticsStore, expressions_and_groups_are_frozen) {
  const TableStatistics statistics{
      .format = 2,
      .expressions = {{"e", {.id = 1, .type = 2}}},
      .groups = {{{3, 4}, {{3, 0.5}}, {{1, 2, 0.25}}, {{{"a", ""}, 0.125}}}}};
  EXPECT_EQ(to_hex(encode(statistics)),
            "020000000000000000000000000000000000000001016501020000000000000000000000"
            "0000000000000000010203040103000000000000e03f010102000000000000d03f010201"
            "6100000000000000c03f");
}

}  // namespace
}  // namespace quorate::sql
