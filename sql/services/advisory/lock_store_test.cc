#include "sql/services/advisory/lock_store.h"

#include <gtest/gtest.h>

#include "sql/testing/stored_rows.h"

namespace quorate::sql::advisory {
namespace {

TEST(AdvisoryStore, rows_are_frozen) {
  const LockName name{5, 2, 7};
  const LeaseId lease{1, 2};
  const Timestamp expiry(0x7fff'ffff'ffff'0000);
  StoredQueue queue;
  queue.claims = {{lease, 3, 4, 5, true, false, 6}};
  txn::MapClient client;
  ASSERT_TRUE(run_task(client.executor(), extend_lease(&client, lease, expiry, expiry)).ok());
  const auto txn = begin_with_statement(client);
  ASSERT_TRUE(write_queue(txn.get(), name, queue).ok());
  ASSERT_TRUE(run_task(client.executor(), txn->commit()).ok());
  EXPECT_EQ(stored_rows(client),
            "1000000008000100000005000000020000000000000007=0101010203040a010006 1000"
            "000008000200000000000000010000000000000002=010000ffffffffff7f");
  const auto read = run_task(client.executor(), read_queues(&client, {}));
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(*read, (Queues{{name, queue.claims}}));
}

}  // namespace
}  // namespace quorate::sql::advisory
