#include "sql/services/notify/queue_store.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "sql/testing/stored_rows.h"

namespace quorate::sql::notify {
namespace {

TEST(NotificationStore, row_is_frozen) {
  const Notification sent{2, 3, "c", "p"};
  const Notification* const list[] = {&sent};
  txn::MapClient client;
  const auto txn = begin_with_statement(client);
  ASSERT_TRUE(append(txn.get(), Timestamp(7), list).ok());
  ASSERT_TRUE(run_task(client.executor(), txn->commit()).ok());
  const std::string id = fmt::format("{:016x}{:016x}", txn->id().high, txn->id().low);
  ASSERT_EQ(stored_rows(client),
            "100000000900010000000000000007" + id + "00000000=0101020601630170");
  const auto reader = begin_with_statement(client);
  const auto read =
      run_task(client.executor(), read_rows(reader.get(), {client.rows.begin()->first}));
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(*read, std::vector{sent});
}

}  // namespace
}  // namespace quorate::sql::notify
