// Where each rule that moves conditions or joins applies, and where it must not. Every query is also
// answered with all rules off, and the two answers must be the same.
#include <gtest/gtest.h>

#include "base/mark.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

class RuleLimits : public testing::Test {
 protected:
  explicit RuleLimits(size_t share = SIZE_MAX) : node_(share) {
    session_.set_up(R"(
        CREATE TABLE a (id int PRIMARY KEY, k int, v int NOT NULL, n numeric);
        CREATE TABLE b (id int PRIMARY KEY, k int, v int NOT NULL);
        CREATE INDEX ON a (k);
        CREATE INDEX ON b (k);
        INSERT INTO a SELECT i, nullif(i % 4, 0), i % 7, round(i % 2, i % 3) FROM generate_series(1, 12) i;
        INSERT INTO b SELECT i, nullif(i % 5, 0), i % 3 FROM generate_series(1, 9) i;
        CREATE ROLE reader;
        GRANT SELECT ON a, b TO reader)");
    node_.server.rows["a"] = node_.server.rows["b"] = 1e6;
  }

  std::string answer(const std::string& sql) {
    session_.set_up("BEGIN");
    const std::string text =
        session_.run(sql).full_text(sql.find("ORDER BY 1") == std::string::npos);
    session_.set_up("ROLLBACK");
    return text;
  }
  std::string answer_without_rules(const std::string& sql) {
    session_.set_up("SET quorate.disabled_rules = 'all'");
    const std::string text = answer(sql);
    session_.set_up("RESET quorate.disabled_rules");
    return text;
  }

  void check(std::string_view rule, bool applies, const std::vector<std::string>& queries) {
    const std::string name = "sql: rule " + std::string(rule);
    const std::span<Mark> marks = all_marks();
    const auto mark = std::ranges::find_if(marks, [&](const Mark& m) { return m.name == name; });
    ASSERT_NE(mark, marks.end());
    for (const std::string& sql : queries) {
      mark->reached = false;
      const std::string with = answer(sql);
      const bool applied = mark->reached;
      EXPECT_EQ(applied, applies) << sql << "\n" << session_.explain(sql);
      EXPECT_EQ(with.find("ERROR"), std::string::npos) << sql << "\n" << with;
      EXPECT_EQ(with, answer_without_rules(sql)) << sql << "\n" << session_.explain(sql);
    }
  }
  void applies(std::string_view rule, const std::vector<std::string>& queries) {
    check(rule, true, queries);
  }
  void stays(std::string_view rule, const std::vector<std::string>& queries) {
    check(rule, false, queries);
  }

  void expect_plan(const std::string& sql, std::string_view present, std::string_view absent) {
    const std::string plan = session_.explain(sql);
    EXPECT_NE(plan.find(present), std::string::npos) << sql << "\n" << plan;
    EXPECT_EQ(plan.find(absent), std::string::npos) << sql << "\n" << plan;
  }

  SessionNode node_;
  ClientSession session_{node_};
};

TEST_F(RuleLimits, conditions_on_whole_groups_move_inside) {
  applies(
      "push_conditions",
      {"SELECT * FROM (SELECT k, count(*) FROM a GROUP BY k) s WHERE k = 1",
       "SELECT * FROM (SELECT k, count(*) FROM a GROUP BY k) s WHERE k IS NULL",
       "SELECT * FROM (SELECT k, count(*) FROM a GROUP BY k) s WHERE k = (SELECT min(k) FROM b)",
       "SELECT c FROM (SELECT n, count(*) c FROM a GROUP BY n) s WHERE n = 1",
       "SELECT * FROM (SELECT DISTINCT k, v FROM a) s WHERE v < 3",
       "SELECT * FROM (SELECT DISTINCT ON (k) k, id FROM a ORDER BY k, id) s WHERE k = 2",
       "SELECT * FROM (SELECT k, rank() OVER (PARTITION BY k ORDER BY id) FROM a) s WHERE k = 2",
       "SELECT * FROM (SELECT k FROM a UNION ALL SELECT v FROM b UNION ALL VALUES (1), (2)) s "
       "WHERE k = 1",
       "SELECT * FROM (SELECT v FROM a EXCEPT ALL SELECT k FROM b) s WHERE v > 2",
       "SELECT * FROM (SELECT k FROM a UNION ALL (SELECT k FROM b ORDER BY id LIMIT 3)) s WHERE k "
       "= 1",
       "SELECT * FROM (SELECT k FROM a UNION SELECT k FROM b) s WHERE 6 / k = 3",
       "SELECT * FROM b LEFT JOIN (SELECT DISTINCT k FROM a) s ON s.k = b.v AND s.k > 1",
       "SELECT * FROM (SELECT DISTINCT k FROM a WHERE random() < 2) s WHERE k = 1",
       "SELECT (SELECT c FROM (SELECT k, count(*) c FROM a GROUP BY k) s WHERE s.k = b.v) FROM b"});
  expect_plan("SELECT * FROM (SELECT k FROM a UNION SELECT k FROM b) s WHERE k = 1", "b_k_idx",
              "Seq Scan");
  // Inside the view, this condition would compute it again for each row.
  expect_plan(
      "SELECT * FROM a WHERE EXISTS (SELECT FROM (SELECT v FROM b GROUP BY v) s WHERE s.v = a.v)",
      "Semi Join", "SubPlan");
  expect_plan("SELECT k, sum(v) FROM a GROUP BY k HAVING k = 1 AND sum(v) > 0", "a_k_idx",
              "Seq Scan");
}

TEST_F(RuleLimits, conditions_that_would_change_a_group_stay_outside) {
  stays(
      "push_conditions",
      {"SELECT * FROM (SELECT k, count(*) c FROM a GROUP BY k) s WHERE c = 3",
       "SELECT * FROM (SELECT 1 AS one, count(*) FROM a) s WHERE one = 2",
       "SELECT * FROM (SELECT k, count(*) FROM a GROUP BY ROLLUP (k)) s WHERE k IS NULL",
       "SELECT c FROM (SELECT n, count(*) c FROM a GROUP BY n) s WHERE n::text = '1.0'",
       "SELECT * FROM (SELECT n FROM a UNION SELECT 1) s WHERE scale(n) = 2",
       "SELECT * FROM (SELECT DISTINCT ON (k) k, id FROM a ORDER BY k, id) s WHERE id > 4",
       "SELECT * FROM (SELECT id, rank() OVER (PARTITION BY k ORDER BY id) FROM a) s WHERE id > 4",
       "SELECT * FROM (SELECT k, count(*) OVER (PARTITION BY k), count(*) OVER () m FROM a) s "
       "WHERE k = 1",
       "SELECT * FROM (SELECT * FROM a ORDER BY id LIMIT 4) s WHERE k = 1",
       "SELECT * FROM (SELECT * FROM a ORDER BY id OFFSET 4) s WHERE k = 1",
       "SELECT * FROM (SELECT k + random() * 0 AS r FROM a) s WHERE r = 1",
       "SELECT * FROM (SELECT DISTINCT k FROM a) s WHERE k < 2 + random() * 0",
       "SELECT * FROM b LEFT JOIN (SELECT DISTINCT k FROM a) s ON s.k = b.v WHERE s.k IS NULL",
       "SELECT * FROM (SELECT DISTINCT k FROM a) s LEFT JOIN b ON s.k = b.v AND s.k > 1",
       "SELECT * FROM (SELECT DISTINCT k FROM a) s FULL JOIN b ON s.k = b.v AND s.k > 1",
       "WITH s AS MATERIALIZED (SELECT * FROM a) SELECT * FROM s, s t WHERE s.k = 1",
       "WITH RECURSIVE s (i) AS (SELECT 1 UNION SELECT i + 1 FROM s WHERE i < 5) SELECT * FROM s "
       "WHERE i > 2"});
}

TEST_F(RuleLimits, a_condition_that_can_fail_meets_no_further_rows) {
  stays("push_conditions",
        {"SELECT * FROM (SELECT v FROM a GROUP BY v HAVING v * count(*) > 0) s WHERE 6 / v = 3",
         "SELECT * FROM (SELECT DISTINCT a.v FROM a JOIN b ON b.k = a.v) s WHERE 6 / v = 3",
         "SELECT * FROM (SELECT k FROM a EXCEPT SELECT v FROM b) s WHERE 6 / k = 2",
         "SELECT * FROM (SELECT v, max(v) m FROM a GROUP BY v) s WHERE m > 0 AND 6 / v = 3"});
}

TEST_F(RuleLimits, an_indexed_expression_fails_for_no_row) {
  const std::string joined =
      "SELECT * FROM (SELECT DISTINCT a.v FROM a JOIN b ON b.k = a.v) s WHERE ";
  session_.set_up(
      "CREATE INDEX ON a (abs(v)); CREATE INDEX ON a ((6 / v)) WHERE v IS NOT NULL AND v > 0");
  applies("push_conditions", {joined + "abs(v) = 3"});
  expect_plan("SELECT v, count(*) FROM a GROUP BY v HAVING abs(v) = 3", "a_abs_idx", "Seq Scan");
  stays("push_conditions", {joined + "6 / v = 3", joined + "abs(v) = 6 / v",
                            "SELECT * FROM (SELECT DISTINCT a.v FROM b LEFT JOIN a ON b.k = a.v) s "
                            "WHERE abs(v) = 3"});
}

TEST_F(RuleLimits, conditions_pass_row_locks) {
  applies("push_conditions", {"SELECT * FROM (SELECT * FROM a FOR UPDATE) s WHERE id = 5"});
  stays("push_conditions",
        {"SELECT * FROM (SELECT * FROM a ORDER BY id LIMIT 3 FOR UPDATE) s WHERE id = 5",
         "WITH s AS (SELECT * FROM a FOR UPDATE) SELECT * FROM s WHERE id = 5"});
}

TEST_F(RuleLimits, unused_columns_are_not_computed) {
  for (const char* inner :
       {"SELECT id, 6 / v FROM a LIMIT 20", "SELECT id, sum(6 / v) FROM a GROUP BY id",
        "SELECT id, sum(6 / v) OVER (ORDER BY 1 / v) FROM a",
        "SELECT DISTINCT ON (id) id, 6 / v FROM a",
        "SELECT id, 6 / v FROM a UNION ALL SELECT id, 1 / 0 FROM b WHERE false",
        "SELECT * FROM (SELECT id, 6 / v FROM a OFFSET 0) deep OFFSET 0"})
    EXPECT_EQ(session_.run("SELECT sum(id) FROM (" + std::string(inner) + ") s").rows,
              std::vector<std::string>{"78"})
        << inner;
  applies("drop_unused_outputs", {"SELECT count(*) FROM (SELECT max(v) FROM a WHERE id < 0) s"});
  stays("drop_unused_outputs", {"SELECT k FROM (SELECT DISTINCT k, v FROM a) s",
                                "SELECT k FROM (SELECT k, v FROM a UNION SELECT k, v FROM b) s",
                                "SELECT id FROM (SELECT id, v FROM a ORDER BY v, id LIMIT 3) s",
                                "SELECT id FROM (SELECT id, generate_series(1, v) FROM a) s",
                                "SELECT id FROM (SELECT id, random() FROM a) s",
                                "SELECT s FROM (SELECT * FROM b LIMIT 9) s"});
}

TEST_F(RuleLimits, exists_refuses_the_nulls_that_its_conditions_refuse) {
  const std::string joined = "SELECT * FROM a LEFT JOIN b ON b.k = a.v WHERE ";
  applies("reduce_outer_joins", {joined + "EXISTS (SELECT FROM a c WHERE c.k = b.v)"});
  stays("reduce_outer_joins", {joined + "NOT EXISTS (SELECT FROM a c WHERE c.k = b.v)",
                               joined + "EXISTS (SELECT count(*) FROM a c WHERE c.k = b.v)",
                               joined + "EXISTS (SELECT FROM a c WHERE c.k = b.v OR c.id = 1)",
                               joined + "EXISTS (SELECT FROM a c, a d WHERE d.k = c.v)"});
  applies("semi_joins",
          {"SELECT * FROM a WHERE id IN (SELECT (SELECT v FROM a WHERE a.id = b.k) FROM b)"});
}

TEST_F(RuleLimits, without_statistics_a_large_table_is_not_read_for_few_rows) {
  expect_plan("SELECT * FROM a WHERE k > 2", "a_k_idx", "Seq Scan");
  session_.set_up("CREATE INDEX ON a (v); CREATE INDEX ON a (n)");
  node_.server.rows["a"] = 1e5;
  expect_plan("SELECT * FROM a WHERE v = 2 ORDER BY n LIMIT 20", "a_v_idx", "a_n_idx");
}

TEST_F(RuleLimits, only_silent_conditions_meet_hidden_rows) {
  session_.set_up(R"(
      CREATE VIEW guarded WITH (security_barrier) AS
        SELECT k, v FROM a WHERE v + 0 > 0 UNION ALL SELECT k, v FROM b WHERE v + 0 > 0;
      CREATE VIEW quotients WITH (security_barrier) AS SELECT 6 / v AS q FROM a WHERE v + 0 > 0)");
  applies("push_conditions", {"SELECT * FROM guarded WHERE k = 1"});
  applies("push_join_keys", {"SELECT * FROM b JOIN guarded g ON g.k = b.v WHERE b.id = 1"});
  stays("push_conditions",
        {"SELECT * FROM guarded WHERE 6 / v = 3", "SELECT * FROM quotients WHERE q = 3"});
  session_.set_up(R"(ALTER TABLE a ENABLE ROW LEVEL SECURITY;
                     CREATE POLICY p ON a USING (v IN (SELECT k FROM b)); SET ROLE reader)");
  applies("push_conditions", {"SELECT * FROM (SELECT DISTINCT v FROM a) s WHERE 6 / v = 3"});
}

TEST_F(RuleLimits, join_keys_move_inside_where_an_index_serves_them) {
  const std::string totals = " (SELECT k, sum(v) AS total FROM b GROUP BY k) s ";
  applies(
      "push_join_keys",
      {"SELECT * FROM a LEFT JOIN" + totals + "ON s.k = a.v WHERE a.id IN (1, 6, 7)",
       "SELECT * FROM" + totals + "JOIN a ON s.k = a.v + 1 WHERE a.id = 1",
       "SELECT * FROM a WHERE id IN (1, 6) AND NOT EXISTS (SELECT FROM" + totals +
           "WHERE s.k = a.v)",
       "SELECT * FROM a JOIN (SELECT k FROM a UNION ALL SELECT k FROM b) s ON s.k = a.v WHERE a.id "
       "= 2",
       // The later rows must not see what the statement has written to the earlier ones.
       "UPDATE b SET v = total FROM" + totals + "WHERE s.k = b.k AND b.id IN (1, 6) RETURNING v"});
  stays(
      "push_join_keys",
      {"SELECT * FROM a JOIN" + totals + "ON s.k = a.v",
       "SELECT * FROM a JOIN" + totals + "ON s.total = a.v WHERE a.id = 1",
       "SELECT * FROM a FULL JOIN" + totals + "ON s.k = a.v AND a.id = 1",
       "SELECT * FROM a JOIN (SELECT v, count(*) FROM b GROUP BY v) s ON s.v = a.v WHERE a.id = 1",
       "SELECT * FROM a JOIN (SELECT k FROM b ORDER BY id LIMIT 3) s ON s.k = a.v WHERE a.id = 4"});
}

TEST_F(RuleLimits, inner_joins_pass_left_joins) {
  applies("reorder_outer_joins",
          {"SELECT * FROM a LEFT JOIN b ON b.k = a.v JOIN b c ON c.v = a.k WHERE c.id = 1",
           "SELECT * FROM b RIGHT JOIN a ON b.k = a.v AND a.id > 4 JOIN b c ON c.v = a.k WHERE "
           "c.id = 2",
           "SELECT * FROM a LEFT JOIN b ON b.k = a.v JOIN b c ON c.v = a.k AND coalesce(b.v, 1) = "
           "c.k WHERE c.id = 1",
           "SELECT * FROM a LEFT JOIN b ON b.k = a.v LEFT JOIN a d ON d.id = b.v JOIN b c ON c.v = "
           "a.k WHERE c.id = 1",
           "SELECT * FROM a LEFT JOIN b ON b.k = a.v WHERE a.k IN (SELECT v FROM b WHERE id = 1)"});
  stays(
      "reorder_outer_joins",
      {"SELECT * FROM a FULL JOIN b ON b.k = a.v JOIN b c ON c.v = coalesce(a.k, 1) WHERE c.id = 1",
       "SELECT * FROM a LEFT JOIN (b JOIN b c ON c.v = b.k AND c.id = 1) ON b.k = a.v"});
  expect_plan(
      "SELECT * FROM a LEFT JOIN b ON b.k = a.v JOIN b c ON c.id = a.k ORDER BY a.id LIMIT 3",
      "Left Join", "Sort");
  stays("search_nested_joins",
        {"SELECT * FROM a LEFT JOIN (b JOIN a c ON c.id = b.v) ON b.k = a.v",
         "SELECT * FROM a LEFT JOIN (b JOIN a c ON c.v = b.v) ON b.k = a.v WHERE a.id = 1"});
}

TEST_F(RuleLimits, a_left_join_goes_only_if_it_changes_nothing) {
  session_.set_up(R"(
      CREATE TABLE c (x int, y int, z int UNIQUE DEFERRABLE, w int, PRIMARY KEY (x, y));
      CREATE UNIQUE INDEX ON c (w) WHERE w > 1;
      INSERT INTO c VALUES (1, 1, 1, 1), (1, 2, 2, 1))");
  applies("remove_left_joins",
          {"SELECT a.id FROM b RIGHT JOIN a ON b.id = a.k AND b.v > 0",
           "SELECT a.id FROM a LEFT JOIN c ON x = a.k AND y = 2",
           "SELECT a.id FROM a LEFT JOIN (SELECT k, count(*) FROM b GROUP BY k) s ON s.k = a.v",
           "SELECT a.id FROM a LEFT JOIN (SELECT DISTINCT k, v FROM b) s ON s.k = a.v AND s.v = 1",
           "SELECT a.id FROM a LEFT JOIN b ON b.id = a.k FOR UPDATE OF a"});
  expect_plan("SELECT a.id FROM a LEFT JOIN b ON b.id = a.k LEFT JOIN b d ON d.id = b.v", "Scan",
              "Join");
  stays(
      "remove_left_joins",
      {"SELECT a.id FROM a LEFT JOIN b ON b.k = a.k",
       "SELECT a.id FROM a LEFT JOIN b ON b.id = b.k + 0",
       "SELECT a.id FROM a LEFT JOIN b ON b.id = a.k OR b.id = a.v",
       "SELECT a.id FROM a LEFT JOIN b ON b.id = a.v WHERE b.k IS DISTINCT FROM 1",
       "SELECT (SELECT b.v) FROM a LEFT JOIN b ON b.id = a.k",
       "SELECT a.id FROM a FULL JOIN b ON b.id = a.k", "SELECT a.id FROM a LEFT JOIN c ON x = a.k",
       "SELECT a.id FROM a LEFT JOIN c ON z = a.k", "SELECT a.id FROM a LEFT JOIN c ON w = a.k",
       "SELECT a.id FROM a LEFT JOIN (SELECT k, v FROM b GROUP BY k, v) s ON s.k = a.v",
       "SELECT a.id FROM a LEFT JOIN (SELECT k, generate_series(1, 2) FROM b GROUP BY k) s ON s.k "
       "= a.v",
       "SELECT a.id FROM a LEFT JOIN (SELECT k FROM b GROUP BY GROUPING SETS (k, k)) s ON s.k = "
       "a.v"});
}

TEST_F(RuleLimits, a_left_join_is_an_anti_join_only_if_null_means_no_match) {
  applies("left_join_as_anti",
          {"SELECT a.id FROM a LEFT JOIN b ON b.k = a.v AND a.id > 2 WHERE b.k IS NULL",
           "SELECT a.id FROM b RIGHT JOIN a ON b.k < a.v WHERE b.v IS NULL"});
  stays("left_join_as_anti",
        {"SELECT a.id FROM a LEFT JOIN b ON b.v = a.v WHERE b.k IS NULL",
         "SELECT a.id, b.v FROM a LEFT JOIN b ON b.k = a.v WHERE b.id IS NULL",
         "SELECT a.id FROM a LEFT JOIN b ON b.k = a.v WHERE b.id IS NULL OR a.id = 1",
         "SELECT c.id FROM b c LEFT JOIN (a LEFT JOIN b ON b.k = a.v) ON a.id = c.id WHERE b.id IS "
         "NULL"});
}

TEST_F(RuleLimits, any_closed_subquery_can_lead_a_semi_join) {
  applies("semi_join_as_inner",
          {"SELECT * FROM a WHERE k IN (SELECT v FROM b WHERE id IN (1, 4, 5) GROUP BY v, id)",
           "SELECT * FROM a WHERE k IN (SELECT v FROM b WHERE id = 1 UNION ALL SELECT 1)",
           "SELECT * FROM a WHERE k IN (SELECT c.v FROM b JOIN b c ON c.id = b.k WHERE b.id IN (1, "
           "6))"});
  stays("semi_joins",
        {"SELECT * FROM a WHERE k NOT IN (SELECT k FROM b GROUP BY k)",
         "SELECT * FROM a WHERE k IN (SELECT max(k) FROM b WHERE b.v = a.v)",
         "SELECT * FROM a WHERE k IN (SELECT k FROM b WHERE random() < 2 GROUP BY k)"});
}

TEST_F(RuleLimits, exists_is_hashed_if_its_keys_are_few) {
  const std::string keyed = "EXISTS (SELECT FROM b WHERE b.k = a.k AND b.id IN (1, 5, 7)";
  applies("hashed_exists",
          {"SELECT id FROM a WHERE v = 1 OR NOT " + keyed + ")",
           "SELECT id, " + keyed + " AND a.v = b.v) FROM a",
           "SELECT count(*) FILTER (WHERE " + keyed + ")) FROM a",
           "SELECT a.id, c.id FROM a LEFT JOIN a c ON c.id = a.v AND (c.v = 1 OR " + keyed + "))"});
  stays("hashed_exists",
        {"SELECT " + keyed + ") FROM a WHERE id = 1", "SELECT " + keyed + " AND b.v < a.v) FROM a",
         "SELECT EXISTS (SELECT FROM b WHERE b.k = a.k AND b.id IN (1, 5) AND 6 / (b.id - 5) < 0) "
         "FROM a",
         "SELECT EXISTS (SELECT FROM b WHERE b.k = a.k) FROM a"});
}

TEST_F(RuleLimits, exists_is_hashed_for_few_rows_if_no_index_serves_it) {
  node_.server.rows["b"] = 20'000;
  node_.server.rows["a"] = 1000;
  const std::string counted = "SELECT count(*) FILTER (WHERE EXISTS (SELECT FROM b WHERE ";
  applies("hashed_exists", {counted + "b.v = a.k)) FROM a"});
  stays("hashed_exists", {counted + "b.k = a.k)) FROM a"});
}

TEST_F(RuleLimits, exists_needs_no_groups) {
  const std::string exists =
      "SELECT id FROM a WHERE EXISTS (SELECT count(*) FROM b WHERE b.v = a.k ";
  applies("semi_joins", {exists + "GROUP BY b.k)"});
  stays("simplify_exists", {exists + ")", exists + "GROUP BY ROLLUP (b.k))",
                            exists + "GROUP BY b.k HAVING count(*) > 1)"});
}

TEST_F(RuleLimits, a_policy_lists_its_keys) {
  session_.set_up(R"(
      ALTER TABLE a ENABLE ROW LEVEL SECURITY;
      CREATE POLICY p ON a USING (EXISTS (SELECT FROM b WHERE b.k = a.k AND b.id IN (1, 5, 6)));
      GRANT UPDATE ON a TO reader; SET ROLE reader)");
  applies("policy_subqueries_as_keys", {"SELECT id FROM a", "UPDATE a SET v = 0 RETURNING id"});
  expect_plan("SELECT v FROM a", "a_k_idx", "Seq Scan");
  stays("policy_subqueries_as_keys", {"SELECT id FROM a WHERE id = 1"});
  session_.set_up("RESET ROLE; CREATE POLICY q ON a USING (v = 2); SET ROLE reader");
  stays("policy_subqueries_as_keys", {"SELECT v FROM a"});
  applies("hashed_exists", {"SELECT k FROM a"});
}

TEST_F(RuleLimits, a_with_query_that_groups_runs_once) {
  const std::string counts = "(SELECT k, count(*) c FROM a GROUP BY k) ";
  applies("share_with_queries",
          {"WITH n AS " + counts + "SELECT * FROM n WHERE k = (SELECT max(k) FROM n)"});
  stays("share_with_queries",
        {"WITH n AS " + counts + "SELECT * FROM n WHERE k = 1",
         "WITH n AS NOT MATERIALIZED " + counts + "SELECT * FROM n, n m",
         "WITH n AS (TABLE a) SELECT * FROM n JOIN n m ON m.id = n.k WHERE n.id = 1",
         "SELECT (WITH n AS (SELECT count(*) c FROM a WHERE a.k = b.k) SELECT n.c + m.c FROM n, n "
         "m) FROM b"});
}

TEST_F(RuleLimits, strict_functions_are_inlined_behind_a_test_for_null) {
  session_.set_up(R"(
      CREATE FUNCTION if_given(int) RETURNS SETOF int8 STABLE STRICT LANGUAGE sql AS 'SELECT count(*) FROM b';
      CREATE FUNCTION equal(int, int) RETURNS bool IMMUTABLE STRICT LANGUAGE sql AS 'SELECT $1 = $2';
      CREATE FUNCTION either(int, int) RETURNS int IMMUTABLE STRICT LANGUAGE sql AS 'SELECT coalesce($1, $2)')");
  applies("inline_functions", {"SELECT * FROM if_given(NULL)", "SELECT * FROM a, if_given(k)",
                               "SELECT id, either(k, v), either(v, k), equal(k, NULL) FROM a"});
  expect_plan("SELECT * FROM a WHERE equal(k, 1)", "a_k_idx", "Seq Scan");
}

TEST_F(RuleLimits, windows_get_only_the_rows_that_their_first_values_need) {
  const auto limited = [](const std::string& call) {
    return "SELECT k, id, " + call + " FROM a ORDER BY 1, 2 LIMIT 3 OFFSET 1";
  };
  applies("limit_windows",
          {limited("rank() OVER (ORDER BY k)"), limited("sum(v) OVER (ORDER BY k)"),
           limited("count(*) OVER (PARTITION BY k)"), limited("lead(v, 2) OVER (ORDER BY k, id)"),
           limited("lag(v, -3) OVER (PARTITION BY k ORDER BY id)"),
           limited("sum(v) OVER (ORDER BY k, id ROWS BETWEEN 1 PRECEDING AND 4 FOLLOWING)"),
           limited("ntile(2) OVER (PARTITION BY k ORDER BY id), rank() OVER (ORDER BY k, v)"),
           "SELECT row_number() OVER () FROM a LIMIT 2",
           "SELECT * FROM (SELECT id, rank() OVER (ORDER BY k DESC) r FROM a) s WHERE r <= 4",
           "SELECT * FROM (SELECT id, row_number() OVER (ORDER BY id) r FROM a) s WHERE -1 > r"});
  stays(
      "limit_windows",
      {limited("count(*) OVER ()"), limited("rank() OVER (ORDER BY k DESC)"),
       limited("cume_dist() OVER (ORDER BY k)"), limited("lead(v, v) OVER (ORDER BY k, id)"),
       limited("sum(v) OVER (ORDER BY k RANGE BETWEEN CURRENT ROW AND 1 FOLLOWING)"),
       limited("rank() OVER (ORDER BY k), rank() OVER (PARTITION BY v ORDER BY k)"),
       "SELECT k, lead(k) OVER (ORDER BY k) FROM a ORDER BY 1, 2 DESC LIMIT 1",
       "SELECT DISTINCT k, rank() OVER (ORDER BY k) FROM a ORDER BY 1 LIMIT 2",
       "SELECT * FROM (SELECT id, dense_rank() OVER (ORDER BY k) r FROM a) s WHERE r <= 2",
       "SELECT * FROM (SELECT rank() OVER (PARTITION BY k ORDER BY id) r FROM a) s WHERE r < 2",
       "SELECT * FROM (SELECT rank() OVER (ORDER BY id) r, count(*) OVER () FROM a) s WHERE r < 2",
       "SELECT * FROM (SELECT rank() OVER (ORDER BY id) r FROM a) s WHERE r <> 2"});
}

TEST_F(RuleLimits, a_correlated_subquery_becomes_a_join_key) {
  const std::string latest = "(SELECT max(id) FROM b WHERE k = a.k)";
  applies("subqueries_as_join_keys",
          {"SELECT * FROM a, b WHERE b.id = " + latest,
           "SELECT * FROM a LEFT JOIN b ON b.id = " + latest + " AND b.v > 0",
           "SELECT * FROM a LEFT JOIN b ON b.id = (SELECT 6 / a.v) AND a.v > 0",
           "UPDATE b SET v = 9 FROM a WHERE a.id < 4 AND b.id = " + latest + " RETURNING b.id",
           "SELECT id, (SELECT v FROM b WHERE id = " + latest + ") FROM a"});
  stays("subqueries_as_join_keys",
        {"SELECT * FROM a, b WHERE b.v = " + latest, "SELECT * FROM a WHERE id = " + latest,
         "DELETE FROM a USING b WHERE b.id = " + latest + " RETURNING a.id",
         "SELECT * FROM b LEFT JOIN a ON b.id = " + latest,
         "SELECT * FROM a, b WHERE b.id = (SELECT a.k WHERE random() < 2)"});
  expect_plan("SELECT * FROM a JOIN b ON b.id = " + latest + " ORDER BY a.id LIMIT 2",
              "Lookup Join", "Sort");
}

TEST_F(RuleLimits, extremes_come_from_first_rows_where_that_is_cheaper) {
  applies("extremes_as_first_rows",
          {"SELECT max(k), min(k) FROM (SELECT k FROM a UNION ALL SELECT k FROM b) s",
           "SELECT min(id), max(k) FILTER (WHERE v > 2) FROM a WHERE v < 5",
           "SELECT max(k) FROM a WHERE k > 9 HAVING max(k) > 0"});
  stays("extremes_as_first_rows",
        {"SELECT max(id), max(v) FROM a", "SELECT max(id), count(*) FROM a",
         "SELECT min(id), max(id) FROM a WHERE v < 5 + random() * 0"});
}

TEST_F(RuleLimits, a_case_that_values_decide_hides_no_index) {
  session_.set_up("CREATE INDEX ON a ((v + 1))");
  const std::string order =
      " ORDER BY CASE WHEN 1 = 2 THEN v END, CASE WHEN 2 = 2 THEN id END DESC";
  applies("fold_conditions", {"SELECT v FROM a" + order + " LIMIT 2"});
  expect_plan("SELECT v FROM a" + order + " LIMIT 2", "Backward", "Sort");
  expect_plan("SELECT * FROM a WHERE k = CASE WHEN 1 IS NULL THEN k ELSE 1 END", "a_k_idx",
              "Seq Scan");
  expect_plan("SELECT * FROM a WHERE k IN (1) AND (id > 2) = true ORDER BY id LIMIT 1", "(id > 2)",
              "Filter");
  expect_plan("SELECT * FROM a JOIN b ON b.id = a.k ORDER BY a.v + 1 LIMIT 2", "a_expr_idx",
              "Sort");
}

TEST_F(RuleLimits, a_condition_does_not_fail_for_a_constant_that_except_removes) {
  stays("push_conditions", {"SELECT * FROM (SELECT v FROM a EXCEPT SELECT 0) s WHERE 100 / v > 20",
                            "SELECT * FROM (SELECT v::text t FROM a UNION ALL SELECT 'x' EXCEPT "
                            "SELECT 'x') s WHERE t::int > 0"});
}

TEST_F(RuleLimits, a_hypothetical_row_has_a_rank_among_no_rows) {
  stays("subqueries_as_groups",
        {"SELECT id, (SELECT rank(3) WITHIN GROUP (ORDER BY k) FROM b WHERE b.v = a.v) FROM a"});
}

TEST_F(RuleLimits, a_subquery_stays_if_its_other_conditions_let_an_index_serve_it) {
  session_.set_up("CREATE TABLE c (x int, y int, z int, PRIMARY KEY (x, y, z))");
  applies("subqueries_as_groups", {"SELECT id, (SELECT min(z) FROM c WHERE c.y = a.v) FROM a"});
  stays("subqueries_as_groups",
        {"SELECT id, (SELECT min(z) FROM c WHERE c.x = 1 AND c.y = a.v) FROM a"});
}

TEST_F(RuleLimits, a_subquery_that_gives_a_key_runs_before_its_table_is_joined) {
  session_.set_up(R"(
      CREATE TABLE c (x int, y int, z int, PRIMARY KEY (x, y, z));
      INSERT INTO c SELECT 1, i % 10, i FROM generate_series(1, 3000) i;
      ANALYZE c)");
  expect_plan(R"(DELETE FROM c USING unnest(ARRAY[1, 2, 3]) d WHERE x = 1 AND y = d
                 AND z = (SELECT min(z) FROM c m WHERE m.x = 1 AND m.y = d))",
              "(c.z = key.value)", "Filter: (c.z");
}

TEST_F(RuleLimits, no_group_fails_that_no_outer_row_asks_for) {
  stays("subqueries_as_groups",
        {"SELECT id, (SELECT jsonb_object_agg(id, k) FROM b WHERE b.v = a.v) FROM a",
         "SELECT id, (SELECT sum(k::float8) FROM b WHERE b.v = a.v) FROM a"});
}

TEST_F(RuleLimits, a_cursor_runs_with_its_functions_inlined) {
  session_.set_up(
      "CREATE FUNCTION failing() RETURNS SETOF int STABLE LANGUAGE sql AS 'SELECT 1 / (v - v) FROM "
      "b'; BEGIN");
  // Only an inlined body leaves out the column that nobody reads.
  const Answer fetched =
      session_.run("DECLARE c CURSOR FOR SELECT 7 FROM failing() LIMIT 1; FETCH c");
  EXPECT_EQ(fetched.rows, std::vector<std::string>{"7"}) << fetched.status.to_string();
}

TEST_F(RuleLimits, an_inner_order_stays_if_it_can_be_seen) {
  stays("drop_inner_orders",
        {"SELECT k, id FROM (SELECT * FROM a ORDER BY k, id DESC) s ORDER BY 1",
         "SELECT id FROM (SELECT * FROM a ORDER BY id DESC LIMIT 2) s ORDER BY 1",
         "SELECT k, array_agg(id) FROM (SELECT * FROM b ORDER BY k) s GROUP BY k ORDER BY 1"});
}

TEST_F(RuleLimits, each_join_tests_one_equality_of_a_class) {
  applies(
      "implied_joins",
      {"SELECT * FROM a, b, a c, b d WHERE a.k = b.v AND c.k = d.v AND b.v = c.k AND d.id < 3",
       "SELECT * FROM a JOIN b ON b.v = a.v JOIN b c ON c.k = b.v AND c.k = a.v WHERE a.id = 1"});
  stays("implied_joins", {"SELECT * FROM a, b, a c WHERE a.k = b.k AND b.k = c.k AND c.k = a.v",
                          "SELECT * FROM a JOIN b ON b.k = a.k LEFT JOIN a c ON c.k = b.k"});
  // Without the rule, b would have to be read whole before c.
  expect_plan("SELECT * FROM a JOIN b ON b.v = a.v JOIN a c ON c.id = b.v WHERE a.id = 1",
              "Index Cond: (a.v = c.id)", "Merge");
}

TEST_F(RuleLimits, an_index_serves_the_fixed_beginning_of_a_pattern) {
  session_.set_up(R"(CREATE TABLE words (w varchar PRIMARY KEY);
      INSERT INTO words SELECT unnest('{a,ab,abb,Ab,ac,a.b,a%,a_b,axb,b,1a,1A,ä,aä}'::text[]))");
  node_.server.rows["words"] = 1e6;
  const auto where = [](const std::string& test) { return "SELECT * FROM words WHERE " + test; };
  applies(
      "keys_from_patterns",
      {where("w ~ '^ab*'"), where("w ~ '^ab?$'"), where("w ~ '^ab{0,1}'"), where("w ~ '^a\\.b'"),
       where("w ~ '^a.b'"), where("w ~ '^a\\w'"), where("w ~ '^aä*'"), where("w ~ '^a_'"),
       where("w SIMILAR TO 'ab%'"), where("w ILIKE '1a'"), where("starts_with(w, 'a%')")});
  stays("keys_from_patterns",
        {where("w ~ 'ab'"), where("w ~ '^ab|b'"), where("w ~* '^ab'"), where("w !~ '^ab'"),
         where("w ~ '^(?:ab)*(b)$'"), where("w ~ '^a*'"), where("w ILIKE 'ab'")});
}

TEST_F(RuleLimits, the_branches_of_an_or_are_searched_in_joins_and_partitions) {
  session_.set_up(R"(CREATE TABLE p (id int PRIMARY KEY, k int) PARTITION BY RANGE (id);
      CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (6); CREATE TABLE p2 PARTITION OF p DEFAULT;
      CREATE INDEX ON p (k); INSERT INTO p SELECT id, k FROM a)");
  node_.server.rows["p"] = node_.server.rows["p1"] = node_.server.rows["p2"] = 1e6;
  applies("or_by_indexes",
          {"SELECT * FROM a JOIN b ON b.id = a.v OR b.k = a.k WHERE a.id = 1",
           "SELECT * FROM a LEFT JOIN b ON b.id = a.v OR b.k = a.k WHERE a.id IN (4, 7)",
           "SELECT * FROM a WHERE id = (SELECT max(id) FROM b) OR k = (SELECT min(k) FROM b)",
           "SELECT * FROM p WHERE id = 5 OR k = 1"});
}

TEST_F(RuleLimits, semi_joins_on_expressions_and_unique_keys_may_come_first) {
  applies("semi_join_as_inner",
          {"SELECT * FROM a WHERE id IN (SELECT v + 1 FROM b WHERE k = 1)",
           "SELECT * FROM a WHERE EXISTS (SELECT FROM b WHERE b.id = a.k AND b.v < a.v AND id < 4 "
           "AND id > 0)"});
  stays("semi_join_as_inner",
        {"SELECT * FROM a WHERE EXISTS (SELECT FROM b WHERE b.v = a.k AND b.id < a.id AND k = 1)"});
}

TEST_F(RuleLimits, lists_that_are_the_same_for_all_rows_keep_their_nulls) {
  const std::string five = "1, 2, 5, 8, length(current_user)";
  for (const std::string& list : {five, five + ", NULL"}) {
    const std::string sql = "SELECT id, k IN (" + list + "), k NOT IN (" + list +
                            "), k = ANY (ARRAY[" + list + "]::int8[]), k <> ALL (ARRAY[" + list +
                            "]) FROM a";
    EXPECT_EQ(answer(sql), answer_without_rules(sql));
  }
  applies(
      "stable_values",
      {"SELECT CASE WHEN id > 99 THEN 1 / (length(user) - 8) ELSE id + length(user) END FROM a"});
  stays("stable_values",
        {"SELECT set_config('my.id', id::text, true), v || current_setting('my.id') FROM a"});
}

TEST_F(RuleLimits, volatile_calls_above_groups_and_windows_run_after_the_limit) {
  session_.set_up("CREATE SEQUENCE s");
  using Rows = std::vector<std::string>;
  EXPECT_EQ(
      session_
          .run("SELECT v, count(*) * 10 + nextval('s') FROM a GROUP BY v ORDER BY v DESC LIMIT 2")
          .rows,
      (Rows{"6|11", "5|22"}));
  EXPECT_EQ(
      session_.run("SELECT rank() OVER (ORDER BY id), nextval('s') FROM a ORDER BY 1 DESC LIMIT 1")
          .rows,
      Rows{"12|3"});
  EXPECT_EQ(
      session_
          .run("SELECT k + 1 + nextval('s') FROM a GROUP BY ROLLUP (k + 1) ORDER BY k + 1 LIMIT 1")
          .rows,
      Rows{"6"});
  // A key of GROUP BY is computed for every row.
  EXPECT_EQ(
      session_.run("SELECT nextval('s') FROM b GROUP BY 1 ORDER BY count(*) LIMIT 1").rows.size(),
      1u);
  EXPECT_EQ(session_.run("SELECT currval('s')").rows, Rows{"13"});
}

TEST_F(RuleLimits, the_rows_that_one_row_expands_to_are_sorted) {
  EXPECT_EQ(session_.run("SELECT unnest(ARRAY[v, 0]) FROM a WHERE id = 3 ORDER BY 1").rows,
            (std::vector<std::string>{"0", "3"}));
  EXPECT_EQ(session_.run("SELECT id, unnest(ARRAY[v, 0]) FROM a ORDER BY 1, 2 LIMIT 3").rows,
            (std::vector<std::string>{"1|0", "1|1", "2|0"}));
  expect_plan("SELECT id, unnest(ARRAY[v, 0]) FROM a ORDER BY 1 LIMIT 3", "ProjectSet", "Sort");
}

TEST_F(RuleLimits, simple_sql_functions_are_inlined) {
  const auto define = [&](const std::string& head, const std::string& body) {
    session_.set_up("CREATE FUNCTION " + head + " LANGUAGE sql AS $$" + body + "$$");
  };
  const std::string rows = "SELECT * FROM a WHERE k = $1";
  define("plain(int) RETURNS SETOF a STABLE", rows);
  define("nested(k int) RETURNS TABLE (i int) STABLE",
         "SELECT id FROM plain(nested.k) WHERE k > 0 ORDER BY id LIMIT 2");
  define("counted(int) RETURNS SETOF int8 STABLE",
         "WITH n AS (SELECT count(*) c FROM a WHERE v = $1) TABLE n UNION ALL TABLE n");
  define("is_low(x int) RETURNS bool IMMUTABLE", "SELECT x < 2");
  define("down(i int) RETURNS SETOF int STABLE",
         "SELECT i UNION ALL SELECT d FROM (SELECT i - 1 WHERE i > 0 OFFSET 0) s (j), down(j) d");
  applies("inline_functions",
          {"SELECT * FROM plain(1)", "SELECT * FROM b, nested(b.v)",
           "SELECT * FROM b, counted(b.k)", "SELECT p.* FROM b LEFT JOIN plain(b.v) p ON p.id > 4",
           "SELECT * FROM down(3)", "SELECT id, is_low(k) FROM a WHERE NOT is_low(v)"});
  define("tops() RETURNS SETOF int STABLE",
         "SELECT id FROM b WHERE (SELECT max(k) FROM b) BETWEEN id AND id + 1");
  applies("inline_functions",
          {"SELECT * FROM tops() t WHERE (SELECT min(k) FROM b) BETWEEN 0 AND t - 2"});
  session_.set_up(
      "CREATE TABLE words (w text, c text COLLATE \"en-x-icu\"); INSERT INTO words VALUES ('a', "
      "'a'), ('B', 'B')");
  define("texts(p text) RETURNS SETOF text STABLE", "SELECT w FROM words WHERE w <> p");
  define("collated() RETURNS SETOF text STABLE", "SELECT c FROM words");
  applies("inline_functions",
          {"SELECT * FROM words, texts(w)", "SELECT * FROM collated() ORDER BY 1"});
  define("changing(int) RETURNS SETOF a VOLATILE", rows);
  define("definer(int) RETURNS SETOF a STABLE SECURITY DEFINER", rows);
  define("with_setting(int) RETURNS SETOF a STABLE SET work_mem = '1MB'", rows);
  define("rounded() RETURNS SETOF int STABLE", "SELECT n FROM a");
  define("two() RETURNS SETOF int STABLE", "SELECT 1; SELECT 2");
  define("kept(int) RETURNS SETOF a STABLE", "WITH s AS MATERIALIZED (" + rows + ") TABLE s");
  define("first_of(int) RETURNS int STABLE", "SELECT id FROM a WHERE k = $1 ORDER BY id");
  session_.set_up("CREATE INDEX ON b (is_low(v))");
  stays("inline_functions",
        {"SELECT * FROM changing(1)", "SELECT * FROM definer(1)", "SELECT * FROM with_setting(1)",
         "SELECT * FROM rounded()", "SELECT * FROM two()", "SELECT * FROM b, kept(b.v)",
         "SELECT * FROM plain(1) WITH ORDINALITY", "SELECT * FROM plain((1 + random() * 0)::int)",
         "SELECT first_of(k) FROM b", "SELECT id FROM b WHERE is_low(v) = true"});
}

TEST_F(RuleLimits, an_inlined_function_keeps_its_privileges_and_can_be_replaced) {
  const std::string define =
      "CREATE OR REPLACE FUNCTION f() RETURNS SETOF int STABLE LANGUAGE sql AS ";
  const std::string call = "SELECT count(*) FROM f()";
  session_.set_up(define + "'SELECT id FROM a'; SET ROLE reader");
  const auto after = [&](const std::string& change) {
    session_.set_up("RESET ROLE; " + change + "; SET ROLE reader");
    const Answer got = session_.run(call);
    return got.status.ok() ? got.rows.at(0) : std::string(got.status.sqlstate().view());
  };
  EXPECT_EQ(after("SELECT"), "12");
  EXPECT_EQ(after(define + "'SELECT id FROM b'"), "9");
  EXPECT_EQ(after("ALTER TABLE b ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON b USING (id < 3)"),
            "2");
  EXPECT_EQ(after("REVOKE EXECUTE ON FUNCTION f FROM PUBLIC"), "42501");
  EXPECT_EQ(after("GRANT EXECUTE ON FUNCTION f TO PUBLIC"), "2");
  EXPECT_EQ(after("REVOKE SELECT ON b FROM reader"), "42501");
}

TEST_F(RuleLimits, a_join_on_a_key_of_two_columns_expects_one_row_each) {
  session_.set_up(R"(
      CREATE TABLE pairs (x int, y int, PRIMARY KEY (x, y));
      CREATE TABLE uses (x int, y int);
      INSERT INTO pairs SELECT i % 50, i / 4 FROM generate_series(1, 200) i;
      INSERT INTO uses SELECT x, y FROM pairs, generate_series(1, 3);
      ANALYZE pairs, uses)");
  node_.server.rows["pairs"] = 200;
  node_.server.rows["uses"] = 600;
  const std::string top =
      session_.run("EXPLAIN SELECT * FROM uses JOIN pairs USING (x, y)").rows.at(0);
  EXPECT_NE(top.find(" rows=600 "), std::string::npos) << top;
}

class RuleLimitsOnDisk : public RuleLimits {
 protected:
  RuleLimitsOnDisk() : RuleLimits(256) {}
};

TEST_F(RuleLimitsOnDisk, a_right_join_keeps_the_rows_without_a_match) {
  session_.set_up("INSERT INTO a SELECT i, nullif(i % 40, 0), 9 FROM generate_series(13, 100) i");
  node_.server.rows["a"] = 1000;
  const std::string sql = "SELECT a.id, b.id FROM a LEFT JOIN b ON b.v = a.k AND b.id <> a.id";
  applies("hash_smaller_side", {sql});
  expect_plan(sql, "Hash Right Join", "Left");
  stays("hash_smaller_side", {sql + " ORDER BY 1"});
}

}  // namespace
}  // namespace quorate::sql
