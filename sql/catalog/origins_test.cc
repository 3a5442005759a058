#include "sql/catalog/origins.h"

#include <gtest/gtest.h>

#include "sql/testing/stored_rows.h"

namespace quorate::sql {
namespace {

TEST(OriginRows, are_frozen_and_progress_only_rises) {
  txn::MapClient client;
  const auto txn = client.begin({});
  const OriginRows rows(txn.get());
  txn->begin_statement();
  EXPECT_EQ(run_task(client.executor(), rows.create("o")).value(), 1u);
  for (const uint64_t lsn : {5, 4}) {
    txn->begin_statement();
    ASSERT_TRUE(run_task(client.executor(), rows.raise_progress(1, lsn)).ok());
  }
  ASSERT_TRUE(run_task(client.executor(), txn->commit()).ok());
  EXPECT_EQ(stored_rows(client),
            "100000003300016f0001=0101 1000000033000200000001=0100 1000000033000300000001=0105");
}

}  // namespace
}  // namespace quorate::sql
