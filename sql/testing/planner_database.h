// A small shop with statistics, for tests of which rows a statement reads.
#pragma once

#include <gtest/gtest.h>

#include "sql/testing/client_session.h"

namespace quorate::sql {

// The tests of one suite share the tables, and must not change them.
//
//   orders   3,000 rows. `created`, `day` and `local` grow with `id`: four orders share each hour.
//            A customer has 10 orders, and the last 10 are not `paid`. Every 100th is `open` and
//            has a `shipped` time; the others are `done`.
//   lines    two for each of the first 1,500 orders
class PlannerDatabase : public testing::Test {
 protected:
  static void SetUpTestSuite();
  static void TearDownTestSuite() { node_.reset(); }

  static int64_t rows_read_so_far();  // by transactions that have ended
  // The rows that the statement reads from all tables. It is rolled back.
  int64_t rows_read(std::string_view sql);
  // The query reads at most so many rows. Without the rule it reads more, and gives the same result.
  void expect_gain(std::string_view rule, std::string_view sql, int64_t rows_max);
  // The rule leaves the query's plan as it is.
  void expect_no_effect(std::string_view rule, std::string_view sql);
  void disable(std::string_view rules);

  static std::unique_ptr<SessionNode> node_;
  ClientSession session_{*node_};
};

}  // namespace quorate::sql
