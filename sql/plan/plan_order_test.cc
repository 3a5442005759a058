// Queries with a LIMIT read about as many rows as they return, and rules for that leave alone the
// queries whose result they would change.
#include "sql/testing/planner_database.h"

namespace quorate::sql {
namespace {

using StopAtLimit = PlannerDatabase;

TEST_F(StopAtLimit, the_primary_key_orders_the_ties_of_an_index) {
  expect_gain("key_suffix", "SELECT * FROM orders ORDER BY state, id LIMIT 20", 20);
  expect_gain("key_suffix", "SELECT * FROM orders ORDER BY paid DESC, id DESC LIMIT 20", 20);
  expect_no_effect("key_suffix", "SELECT * FROM orders ORDER BY state, id DESC LIMIT 20");
}

TEST_F(StopAtLimit, only_the_ties_of_an_index_are_sorted) {
  for (const char* sql :
       {"SELECT * FROM orders ORDER BY created DESC, cents LIMIT 20",
        "SELECT * FROM orders ORDER BY created, cents % 7, id LIMIT 10 OFFSET 10",
        "SELECT id FROM orders ORDER BY created, cents % 2 FETCH FIRST 10 ROWS WITH TIES",
        "SELECT * FROM orders ORDER BY created, cents LIMIT 5 FOR UPDATE",
        "SELECT o.id, l.product FROM orders o JOIN lines l ON l.order_id = o.id"
        " ORDER BY o.id, l.product DESC LIMIT 10"})
    expect_gain("sort_within_ties", sql, 150);
  // Nearly all rows tie, or all rows are wanted.
  expect_no_effect("sort_within_ties", "SELECT * FROM orders ORDER BY state, cents LIMIT 20");
  expect_no_effect("sort_within_ties", "SELECT * FROM orders ORDER BY created, cents");
}

TEST_F(StopAtLimit, ties_may_span_many_batches) {
  session_.set_up("SET enable_seqscan = off; SET work_mem = '64kB'");
  for (const char* sql :
       {"SELECT id FROM orders WHERE state >= '' ORDER BY state, cents LIMIT 5 OFFSET 2967",
        "SELECT state, count(*), sum(cents) FROM orders WHERE state >= '' GROUP BY 1 ORDER BY 1 "
        "LIMIT 2"}) {
    EXPECT_NE(session_.explain(sql).find(sql[7] == 'i' ? "Incremental Sort" : "GroupAggregate"),
              std::string::npos)
        << session_.explain(sql);
    const std::string result = session_.query(sql);
    disable("all");
    EXPECT_EQ(session_.query(sql), result);
    disable("");
  }
}

TEST_F(StopAtLimit, groups_end_one_by_one) {
  for (const char* sql :
       {"SELECT o.id, o.state, count(l.number) FROM orders o LEFT JOIN lines l ON l.order_id = o.id"
        " GROUP BY o.id ORDER BY o.id LIMIT 10",
        "SELECT customer, sum(cents) FROM orders GROUP BY 1 ORDER BY 1 DESC LIMIT 3",
        "SELECT customer, paid, count(*) FROM orders GROUP BY 1, 2 ORDER BY 1, 3 LIMIT 3",
        "SELECT DISTINCT o.id, o.cents FROM orders o JOIN lines l ON l.order_id = o.id"
        " ORDER BY o.id LIMIT 10"})
    expect_gain("ordered_groups", sql, 150);
  for (const char* sql :
       {"SELECT customer, count(*) FROM orders GROUP BY ROLLUP (customer) ORDER BY 1 LIMIT 3",
        "SELECT customer, count(*) FROM orders GROUP BY 1 ORDER BY 2, 1 LIMIT 3",
        "SELECT customer, rank() OVER (ORDER BY count(*)) FROM orders GROUP BY 1 ORDER BY 1 LIMIT "
        "3"})
    expect_no_effect("ordered_groups", sql);
}

TEST_F(StopAtLimit, subqueries_run_for_the_returned_rows) {
  const std::string count = "(SELECT count(*) FROM lines l WHERE l.order_id = o.id)";
  expect_gain("postpone_subqueries",
              "SELECT id, " + count + " FROM orders o ORDER BY cents LIMIT 5 OFFSET 5", 3010);
  expect_gain("postpone_subqueries",
              "SELECT sum(cents), " + count + " FROM orders o GROUP BY id ORDER BY 1 LIMIT 5",
              3010);
  expect_no_effect("postpone_subqueries", "SELECT " + count + " FROM orders o ORDER BY 1 LIMIT 5");
  expect_no_effect("postpone_subqueries",
                   "SELECT DISTINCT cents, " + count + " FROM orders o ORDER BY 1 LIMIT 5");
}

TEST_F(StopAtLimit, each_branch_of_a_union_is_limited) {
  const std::string both =
      "SELECT id, 'order' AS kind FROM orders UNION ALL SELECT order_id, 'line' FROM lines";
  expect_gain("push_limit", both + " ORDER BY id DESC, kind LIMIT 10", 20);
  expect_gain("push_limit", "SELECT kind FROM (" + both + ") u ORDER BY id, kind LIMIT 10 OFFSET 5",
              30);
  for (const std::string& sql :
       {"SELECT * FROM (" + both + ") u WHERE random() < 2 ORDER BY id LIMIT 10",
        "SELECT DISTINCT id FROM (" + both + ") u ORDER BY id LIMIT 10",
        both + " ORDER BY id FETCH FIRST 1 ROW WITH TIES",
        std::string("SELECT id FROM orders EXCEPT SELECT order_id FROM lines ORDER BY 1 LIMIT 1")})
    expect_no_effect("push_limit", sql);
}

TEST_F(StopAtLimit, the_limit_moves_into_a_view) {
  const std::string totals = "(SELECT customer, sum(cents) FROM orders GROUP BY 1) t";
  expect_gain("push_limit", "SELECT * FROM " + totals + " ORDER BY customer LIMIT 3", 150);
  expect_gain("push_limit",
              "SELECT * FROM (SELECT * FROM orders ORDER BY created, cents) o LIMIT 3", 20);
  for (const std::string& sql :
       {"SELECT * FROM " + totals + " ORDER BY -customer LIMIT 3",
        "SELECT count(*) OVER () FROM " + totals + " ORDER BY customer LIMIT 3",
        std::string(
            "SELECT * FROM (SELECT * FROM orders ORDER BY id LIMIT 9) o ORDER BY cents LIMIT 3")})
    expect_no_effect("push_limit", sql);
}

TEST_F(StopAtLimit, an_index_gives_the_order_of_its_expression) {
  expect_gain("order_by_expression",
              "SELECT * FROM orders ORDER BY cents / 2 DESC, id DESC LIMIT 5", 5);
  expect_no_effect("order_by_expression", "SELECT * FROM orders ORDER BY cents / 3 LIMIT 5");
  expect_no_effect("order_by_expression",
                   "SELECT * FROM orders ORDER BY cents / 2 NULLS FIRST LIMIT 5");
}

TEST_F(StopAtLimit, a_scan_begins_with_the_rows_that_are_needed) {
  expect_gain("row_goals", "SELECT * FROM orders WHERE state = 'done' ORDER BY created LIMIT 10",
              20);
  expect_gain("row_goals",
              "SELECT id FROM orders o WHERE id < 5 AND"
              " NOT EXISTS (SELECT FROM lines l WHERE l.product = o.id)",
              8);
  expect_gain("row_goals", "SELECT EXISTS (SELECT FROM lines WHERE product = 3)", 1);
}

TEST_F(StopAtLimit, range_partitions_are_read_one_after_another) {
  session_.set_up(
      "CREATE TEMP TABLE p (k int PRIMARY KEY) PARTITION BY RANGE (k);"
      "CREATE TEMP TABLE high PARTITION OF p FOR VALUES FROM (20) TO (30);"
      "CREATE TEMP TABLE low PARTITION OF p FOR VALUES FROM (0) TO (10);"
      "INSERT INTO p VALUES (1), (2), (21), (22)");
  const std::string top = "SELECT k FROM p ORDER BY k DESC LIMIT ";
  EXPECT_EQ(rows_read(top + "2"), 2);
  EXPECT_EQ(session_.run(top + "3").rows, (std::vector<std::string>{"22", "21", "2"}));
  session_.set_up("CREATE TEMP TABLE rest PARTITION OF p DEFAULT; INSERT INTO p VALUES (15)");
  EXPECT_EQ(session_.run(top + "3").rows, (std::vector<std::string>{"22", "21", "15"}));
}

TEST_F(StopAtLimit, rows_before_the_offset_are_not_fetched) {
  expect_gain("offset_in_index", "SELECT * FROM orders ORDER BY created, id LIMIT 5 OFFSET 200", 5);
  // A filter decides which rows count, and an expression may fail for a row that is skipped.
  EXPECT_EQ(
      session_
          .run("SELECT id FROM orders WHERE cents % 2 = 0 ORDER BY created, id LIMIT 1 OFFSET 9")
          .rows,
      std::vector<std::string>{"20"});
  EXPECT_FALSE(session_.run("SELECT 1 / (cents - 7) FROM orders ORDER BY created LIMIT 1 OFFSET 9")
                   .status.ok());
}

}  // namespace
}  // namespace quorate::sql
