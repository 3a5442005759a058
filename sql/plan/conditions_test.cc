// Conditions that an index can serve after a rule has worked on them, and those that a rule must
// leave alone. random_plans_test.cc checks the results of many more.
#include "sql/testing/planner_database.h"

namespace quorate::sql {
namespace {

class Conditions : public PlannerDatabase {
 protected:
  static std::string where(std::string_view condition) {
    return "SELECT * FROM orders WHERE " + std::string(condition);
  }
};

TEST_F(Conditions, constant_parts_are_decided) {
  for (const char* condition :
       {"7 IS NULL OR id = 7", "(NULL::int IS NULL OR cents = NULL) AND ('a' = '' OR customer = 7)",
        "CASE WHEN 1 = 0 THEN true ELSE customer = 7 END", "customer = coalesce(7, customer)",
        "NOT (id > 5 OR cents IS NULL)", "customer IS NOT DISTINCT FROM 7", "cents = NULL"})
    expect_gain("fold_conditions", where(condition), 10);
  // Null is neither true nor false, a row with one null field is neither null nor not null, and the
  // error is the execution's.
  EXPECT_EQ(session_.run(where("NOT (NULL OR id > 2)")).rows.size(), 0u);
  EXPECT_EQ(session_.run(where("id < 3 AND NOT (ROW(id, shipped) IS NULL)")).rows.size(), 2u);
  EXPECT_EQ(session_.run(where("id = 1 AND (id = 1 OR 1 / 0 = 1)")).rows.size(), 1u);
  expect_no_effect("fold_conditions", where("NOT (random() < 0.1 OR true)"));
  expect_no_effect("fold_conditions", where("now() > '2020-01-01' OR id = 7"));
}

TEST_F(Conditions, a_list_of_columns_is_searched_by_an_index_each) {
  expect_gain("fold_conditions", where("100 IN (id, customer)"), 12);
  expect_gain("fold_conditions", where("4 IN (id, cents / 2, NULL)"), 4);
  expect_gain("fold_conditions",
              "SELECT o.id FROM lines l JOIN orders o ON l.order_id IN (o.id, o.customer)"
              " WHERE l.order_id = 100 AND l.number = 0",
              13);
  expect_no_effect("fold_conditions", where("100 NOT IN (id, customer)"));
}

TEST_F(Conditions, an_or_inside_a_branch_is_searched_by_index_too) {
  const std::string nested = "id = 5 OR cents > 0 AND (customer = 5 OR id = 9 OR id = 305)";
  expect_gain("or_by_indexes", where(nested), 14);
  EXPECT_LE(rows_read("UPDATE orders SET paid = paid WHERE " + nested), 40);
}

TEST_F(Conditions, contradictions_and_nulls_read_nothing) {
  expect_gain("propagate_constants", where("cents = 5 AND cents = 6"), 0);
  expect_gain("propagate_constants",
              "SELECT * FROM orders JOIN lines ON number = cents WHERE cents = 0 AND number = 1",
              0);
  EXPECT_EQ(session_.run(where("cents = 7 AND cents = 7::bigint")).rows.size(), 1u);
  expect_gain("fold_conditions", where("state LIKE NULL"), 0);
  expect_gain("fold_conditions", where("paid <> true"), 10);
}

TEST_F(Conditions, an_integer_column_is_a_key_also_as_a_wider_integer) {
  EXPECT_EQ(rows_read(where("id::bigint = 7")), 1);
  EXPECT_LE(rows_read(where("id::bigint > 5000000000")), 1);
  EXPECT_LE(rows_read(where("id IN (SELECT product::bigint FROM lines WHERE order_id = 5)")), 4);
  EXPECT_LE(rows_read("SELECT * FROM orders ORDER BY id::bigint DESC LIMIT 3"), 10);
  // A narrower type fails for some rows.
  EXPECT_EQ(rows_read(where("id::smallint = 7")), 3000);
}

TEST_F(Conditions, a_row_is_compared_with_a_subquery_by_index) {
  const std::string line =
      "(SELECT order_id, number FROM lines WHERE order_id = 700 AND number = 1)";
  const auto lines = [](const std::string& condition) {
    return "SELECT order_id, number FROM lines WHERE (order_id, number) " + condition;
  };
  EXPECT_EQ(rows_read(lines("= " + line)), 2);
  for (const std::string& bound : {line, std::string("((SELECT 700), 1)")}) {
    const std::string page = lines("> " + bound + " ORDER BY 1, 2 LIMIT 2");
    EXPECT_LE(rows_read(page), 20);
    EXPECT_EQ(session_.run(page).rows, (std::vector<std::string>{"701|0", "701|1"}));
  }
  EXPECT_EQ(session_.run("SELECT ((1, 2) <> (SELECT 3, 4 WHERE false)) IS NULL").rows[0], "t");
  EXPECT_FALSE(session_.run(lines("= (SELECT order_id, number FROM lines)")).status.ok());
}

TEST_F(Conditions, a_condition_without_columns_is_tested_once) {
  expect_gain("one_time_filters", where("1 = 0"), 0);
  expect_gain("one_time_filters", where("current_user = 'nobody' AND cents > 0"), 0);
  expect_gain("one_time_filters", "DELETE FROM orders WHERE now() < '2000-01-01'", 0);
  EXPECT_EQ(session_.run("SELECT count(*) FROM orders WHERE false").rows[0], "0");
  expect_no_effect("one_time_filters", where("random() < 0.5"));
}

TEST_F(Conditions, what_all_branches_share_leaves_the_or) {
  expect_gain(
      "factor_or",
      "SELECT * FROM orders o, lines l WHERE o.customer = 7 AND"
      " (l.order_id = o.id AND o.cents > 9 OR o.paid AND o.id = l.order_id) AND l.number = 0"
      " AND (l.product > 0 AND o.id < 9 OR o.id < 9)",
      9);
  EXPECT_NE(session_
                .explain("SELECT * FROM orders o, lines l WHERE o.cents = l.product AND o.paid OR"
                         " l.number = 1 AND l.product = o.cents")
                .find("Hash Cond"),
            std::string::npos);
  // In each branch an earlier condition keeps the division from failing.
  const std::string guarded =
      where("cents <> 0 AND 9 / cents > 0 OR cents > 0 AND paid AND 9 / cents > 0");
  expect_no_effect("factor_or", guarded);
  EXPECT_EQ(session_.run(guarded).rows.size(), 9u);
}

TEST_F(Conditions, an_or_over_two_tables_restricts_each) {
  const std::string join = "SELECT * FROM orders o JOIN lines l ON l.order_id = o.id WHERE ";
  expect_gain("restrict_by_or",
              join + "o.customer = 1 AND l.number = 0 OR o.customer = 2 AND l.number = 1", 100);
  expect_no_effect("restrict_by_or", join + "o.customer = 1 OR l.number = 1");
  expect_no_effect("restrict_by_or", join +
                                         "l.number = 5 AND 1 / o.cents = 1 OR l.product / 2 = 9"
                                         " AND o.customer = 2");
}

TEST_F(Conditions, a_column_that_is_joined_to_a_fixed_one_is_fixed) {
  session_.set_up("SET enable_nestloop = off");
  expect_gain("propagate_constants",
              "SELECT count(*) FROM orders o JOIN lines l ON l.product = o.customer"
              " WHERE o.customer = 7::bigint",
              110);
  expect_gain("propagate_constants",
              "SELECT count(*) FROM orders o LEFT JOIN lines l ON l.product = o.customer"
              " WHERE o.customer = 7",
              110);
  for (const char* test : {"EXISTS", "NOT EXISTS"}) {
    expect_gain("propagate_constants",
                std::string("SELECT count(*) FROM orders o WHERE o.customer = 7 AND ") + test +
                    " (SELECT FROM lines l WHERE l.product = o.customer AND l.number = o.id % 3)",
                110);
  }
  // The preserved side keeps its rows, and two local times may be one instant.
  expect_no_effect("propagate_constants",
                   "SELECT * FROM orders o LEFT JOIN lines l ON l.product = o.customer AND"
                   " l.product = 7 WHERE o.state = 'open'");
  expect_no_effect("propagate_constants",
                   "SELECT * FROM orders o FULL JOIN lines l ON l.product = o.customer"
                   " WHERE o.customer = 7 OR o.customer IS NULL");
  expect_no_effect("propagate_constants",
                   "SELECT * FROM orders a JOIN orders b ON a.local = b.local"
                   " WHERE a.local = timestamptz '2020-01-02'");
}

TEST_F(Conditions, tests_of_a_column_are_keys) {
  for (const char* condition : {"NOT paid", "paid IS FALSE", "shipped IS NOT NULL"})
    expect_gain("keys_from_tests", where(condition), 30);
  expect_no_effect("keys_from_tests", where("paid IS NOT TRUE"));
}

TEST_F(Conditions, dates_and_timestamps_bound_each_other) {
  session_.set_up("SET TimeZone = 'Europe/Berlin'");
  for (const char* condition :
       {"created >= date '2020-02-01'", "created > current_date - 7", "date '2020-01-03' = created",
        "local > now() - interval '1 day'", "local < date '2020-01-02'",
        "local = timestamptz '2020-01-05 12:00+00'", "day >= timestamp '2020-02-01 03:00'",
        "day < timestamptz '2020-01-01 12:00+00'", "created > date '5000000-01-01'"})
    expect_gain("keys_across_date_types", where(condition), 100);
  expect_no_effect("keys_across_date_types", where("created <> date '2020-01-03'"));
}

// 02:30 does not exist on that day. It is read as 03:30, and so it is later than 03:10.
TEST_F(Conditions, local_times_are_found_where_the_clocks_change) {
  session_.set_up(
      "SET TimeZone = 'America/New_York'; SET enable_seqscan = off;"
      "CREATE TEMP TABLE t (at timestamp PRIMARY KEY);"
      "INSERT INTO t VALUES ('2021-03-14 01:50'), ('2021-03-14 02:30'), ('2021-03-14 03:10')");
  EXPECT_EQ(session_.run("SELECT * FROM t WHERE at > timestamptz '2021-03-14 07:20+00'").rows,
            std::vector<std::string>{"2021-03-14 02:30:00"});
}

TEST_F(Conditions, a_row_comparison_starts_in_the_middle_of_its_ties) {
  for (const char* page :
       {"(created, id) < ('2020-01-03 00:00+00', 193) ORDER BY created DESC, id DESC",
        "(state, id) > ('done', 2000) ORDER BY state, id",
        "(state > 'done' OR state = 'done' AND id >= 2000) ORDER BY state, id",
        "(customer, cents, id) >= (200, 0, 0) ORDER BY customer, cents, id"})
    expect_gain("keys_from_or", where(page) + " LIMIT 20", 40);
  expect_no_effect("keys_from_or", where("(cents, customer) > (5, 5)"));
  // No row comes to the division.
  disable("or_by_indexes");
  EXPECT_EQ(session_.run(where("cents < 0 AND id = 1 / 0 OR id = 5")).rows.size(), 1u);
}

TEST_F(Conditions, many_pairs_are_looked_up_as_keys) {
  std::string pairs = "(1, 0)";
  for (int i = 2; i <= 50; ++i) pairs += ", (" + std::to_string(i * 7) + ", 1)";
  expect_gain("keys_from_or", "SELECT * FROM lines WHERE (order_id, number) IN (" + pairs + ")",
              50);
  expect_gain("keys_from_or", where("(customer, id) IN (" + pairs + ")"), 50);
}

TEST_F(Conditions, columns_after_a_list_or_behind_an_index_narrow_the_scan) {
  expect_gain("keys_after_list", where("customer IN (1, 2, 3) AND cents < 300"), 5);
  expect_gain("key_suffix", where("state = 'open' AND id > 1500"), 15);
}

TEST_F(Conditions, a_partial_index_serves_narrower_conditions) {
  for (const char* condition :
       {"cents > 2990", "cents = 2981", "cents IN (2985, 2999)", "2981 <= cents"})
    expect_gain("implied_predicates", where(condition), 20);
  for (const char* condition : {"cents >= 2980", "cents IN (5, 2999)", "cents <> 5", "id > 2990"})
    expect_no_effect("implied_predicates", where(condition));
}

TEST_F(Conditions, min_and_max_read_the_ends_of_an_index) {
  expect_gain("min_max_by_index", "SELECT max(shipped) FROM orders", 1);
  expect_gain("min_max_by_index", "SELECT min(state) FROM orders", 1);
  expect_gain("split_extremes", "SELECT min(created), max(created) - max(shipped) FROM orders", 3);
  expect_gain("split_extremes", "SELECT min(cents), max(cents) FROM orders WHERE customer = 7", 2);
  for (const char* list :
       {"min(id), max(cents)", "min(id), count(*)", "min(id), max(id) FILTER (WHERE paid)"})
    expect_no_effect("split_extremes", "SELECT " + std::string(list) + " FROM orders");
}

}  // namespace
}  // namespace quorate::sql
