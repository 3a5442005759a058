#include "sql/auth/login_secret.h"

#include <gtest/gtest.h>

#include "sql/testing/stored_rows.h"

namespace quorate::sql {
namespace {

TEST(LoginSecret, row_is_frozen) {
  txn::MapClient client;
  const Result<Bytes> made = run_task(client.executor(), login_secret(&client));
  ASSERT_TRUE(made.ok());
  EXPECT_EQ(made->size(), 32u);
  EXPECT_EQ(stored_rows(client), "10000000130001=" + to_hex(*made));
  EXPECT_EQ(run_task(client.executor(), login_secret(&client)).value(), *made);
}

}  // namespace
}  // namespace quorate::sql
