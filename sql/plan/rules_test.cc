// Each rule applies to an example, shows that by its mark, and leaves the plan alone when it is
// switched off. Where a rule must not apply is tested in rules/rewrites_test.cc.
#include "sql/plan/rules.h"

#include <gtest/gtest.h>

#include "base/mark.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

const std::map<std::string_view, std::string> kRuleExamples = {
    {"inline_functions", "SELECT * FROM a_of(1) WHERE id = 5"},
    {"share_with_queries", "WITH n AS (SELECT v, count(*) FROM a GROUP BY v) SELECT * FROM n, n m"},
    {"remove_left_joins", "SELECT a.v FROM a LEFT JOIN b ON b.id = a.k"},
    {"left_join_as_anti", "SELECT a.id FROM a LEFT JOIN b ON b.k = a.v WHERE b.id IS NULL"},
    {"policy_subqueries_as_keys", "SELECT * FROM read_by_reader"},
    {"hashed_exists",
     "SELECT id FROM a WHERE v > 4 OR EXISTS (SELECT FROM b WHERE b.k = a.k AND b.id = 2)"},
    {"simplify_exists", "SELECT * FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.k = a.k LIMIT 1)"},
    {"drop_unused_outputs", "SELECT id FROM (SELECT id, (SELECT a.k) FROM a LIMIT 3) s"},
    {"reduce_outer_joins", "SELECT * FROM a LEFT JOIN b ON a.k = b.k WHERE b.id = 3"},
    {"pull_up_subqueries",
     "SELECT * FROM a JOIN (SELECT id, v FROM b) s ON s.id = a.v WHERE a.id = 1"},
    {"fold_conditions", "SELECT * FROM a WHERE NOT (k IS NULL)"},
    {"factor_or", "SELECT * FROM a, b WHERE a.k = b.k AND a.v = 1 OR a.k = b.k AND b.v = 2"},
    {"restrict_by_or", "SELECT * FROM a, b WHERE a.k = 1 AND b.k = 2 OR a.k = 3 AND b.k = 4"},
    {"propagate_constants", "SELECT * FROM a JOIN b ON a.k = b.k WHERE a.k = 1"},
    {"split_extremes", "SELECT min(k), max(id) FROM a"},
    {"extremes_as_first_rows", "SELECT max(id) FROM a HAVING max(id) > 2"},
    {"drop_inner_orders", "SELECT id FROM (SELECT * FROM a ORDER BY k) s ORDER BY k, id"},
    {"limit_windows", "SELECT id, rank() OVER (ORDER BY id) FROM a ORDER BY id LIMIT 2"},
    {"subqueries_as_join_keys",
     "SELECT * FROM a JOIN b ON b.id = (SELECT max(id) FROM b WHERE k = a.k)"},
    {"limit_before_joins",
     "SELECT a.id, b.v FROM a LEFT JOIN b ON b.id = a.k ORDER BY a.v, a.id LIMIT 2"},
    {"push_limit", "SELECT k FROM a UNION ALL SELECT k FROM b ORDER BY 1 LIMIT 2"},
    {"postpone_subqueries",
     "SELECT id, (SELECT count(*) FROM b WHERE b.k = a.k) FROM a ORDER BY v, id LIMIT 2"},
    {"push_conditions", "SELECT * FROM guarded WHERE id = 3"},
    {"semi_joins", "SELECT * FROM a WHERE v NOT IN (SELECT v FROM b)"},
    {"look_up_listed_rows", "SELECT * FROM a WHERE id IN (SELECT k FROM b ORDER BY id LIMIT 3)"},
    {"subqueries_as_groups", "SELECT (SELECT count(*) FROM b WHERE b.v = a.v) FROM a"},

    {"one_time_filters", "SELECT * FROM a WHERE current_user = 'postgres'"},
    {"keys_from_tests", "SELECT k FROM a WHERE k IS NOT NULL"},
    {"keys_across_date_types", "SELECT * FROM days WHERE day < now()"},
    {"keys_from_or", "SELECT * FROM a WHERE (k, id) > (2, 5) ORDER BY k, id LIMIT 2"},
    {"keys_from_patterns", "SELECT * FROM words WHERE word ~ '^ab'"},
    {"stable_values", "SELECT id FROM a WHERE v + id > length(current_user)"},
    {"keys_after_list", "SELECT * FROM a WHERE k IN (1, 2) AND id > 5"},
    {"skip_scans", "SELECT id FROM docs WHERE title = 7"},
    {"trust_predicates", "SELECT day FROM days WHERE day > '2021-01-01' AND n > 0"},
    {"choose_by_value",
     "SELECT ARRAY(SELECT id FROM docs WHERE shelf = s ORDER BY made LIMIT 3) "
     "FROM generate_series(0, 3) s"},
    {"order_from_subquery", "SELECT * FROM (SELECT * FROM a ORDER BY v, id LIMIT 5) s ORDER BY v"},
    {"key_suffix", "SELECT * FROM a ORDER BY k, id LIMIT 2"},
    {"implied_predicates", "SELECT day FROM days WHERE day > '2021-01-01' AND n > 9"},
    {"order_by_expression", "SELECT * FROM days ORDER BY n + 1 LIMIT 2"},
    {"sort_within_ties", "SELECT * FROM a ORDER BY k, v, id LIMIT 2"},
    {"ordered_groups", "SELECT k, count(*) FROM a GROUP BY k ORDER BY k LIMIT 2"},
    {"row_goals", "SELECT * FROM a ORDER BY id LIMIT 2"},
    {"offset_in_index", "SELECT * FROM a ORDER BY k, id LIMIT 2 OFFSET 2"},
    {"or_by_indexes", "SELECT * FROM a WHERE id = 1 OR k = 2"},
    {"scan_programs", "SELECT id FROM a WHERE v = 1"},
    {"min_max_by_index", "SELECT max(id) FROM a"},

    {"implied_joins", "SELECT * FROM a JOIN b ON b.k = a.k JOIN a c ON c.k = b.k"},
    {"search_join_orders",
     "SELECT * FROM a, b, few WHERE a.k = 1 AND b.id = a.v AND b.v = 1 AND few.n = a.id % 2"},
    {"lookup_joins", "SELECT * FROM a JOIN b ON b.id = a.v WHERE a.id = 1"},
    {"semi_join_as_inner", "SELECT * FROM a WHERE id IN (SELECT v FROM b WHERE k = 1)"},
    {"reorder_outer_joins",
     "SELECT * FROM a LEFT JOIN b ON b.k = a.v JOIN b c ON c.v = a.k WHERE c.id = 1"},
    {"search_nested_joins",
     "SELECT * FROM a LEFT JOIN (b JOIN a c ON c.id = b.v) ON b.k = a.v WHERE a.id = 1"},
    {"push_join_keys",
     "SELECT * FROM a JOIN (SELECT k, sum(v) FROM b GROUP BY k) s ON s.k = a.v WHERE a.id = 1"},
    {"hash_smaller_side", "SELECT * FROM a LEFT JOIN b ON b.v = a.v WHERE a.id IN (1, 6)"},
    {"join_for_limit", "SELECT * FROM a JOIN b ON b.k = a.v ORDER BY a.id LIMIT 2"},
};

class Rules : public testing::Test {
 protected:
  Rules() {
    session_.set_up(R"(
        CREATE TABLE a (id int PRIMARY KEY, k int, v int NOT NULL);
        CREATE TABLE b (id int PRIMARY KEY, k int, v int NOT NULL);
        CREATE INDEX ON a (k);
        CREATE INDEX ON b (k);
        CREATE TABLE days (day date PRIMARY KEY, n int);
        CREATE INDEX ON days ((n + 1));
        CREATE INDEX ON days (day, n) WHERE n > 0;
        CREATE TABLE few AS SELECT i % 2 AS n FROM generate_series(1, 8) i;
        ANALYZE few;
        CREATE TABLE docs AS SELECT i AS id, i % 2 AS lang, i AS title,
          CASE WHEN i % 2 = 0 THEN 0 ELSE i END AS shelf, -i AS made FROM generate_series(1, 3000) i;
        CREATE INDEX ON docs (lang, title);
        CREATE INDEX ON docs (shelf);
        CREATE INDEX ON docs (made);
        ANALYZE docs;
        CREATE TABLE words (word text PRIMARY KEY);
        CREATE VIEW guarded WITH (security_barrier) AS SELECT * FROM a WHERE v > 0;
        CREATE FUNCTION a_of(int) RETURNS SETOF a STABLE LANGUAGE sql AS 'SELECT * FROM a WHERE k = $1';
        CREATE ROLE reader;
        GRANT SELECT ON a, b TO reader;
        ALTER TABLE a ENABLE ROW LEVEL SECURITY;
        CREATE POLICY listed ON a USING (k IN (SELECT k FROM b WHERE id = 1));
        CREATE VIEW read_by_reader AS TABLE a;
        ALTER VIEW read_by_reader OWNER TO reader;
        INSERT INTO a SELECT i, nullif(i % 4, 0), i % 7 FROM generate_series(1, 12) i;
        INSERT INTO b SELECT i, nullif(i % 5, 0), i % 3 FROM generate_series(1, 9) i)");
    node_.server.rows["a"] = node_.server.rows["b"] = node_.server.rows["words"] = 1e6;
    node_.server.rows["few"] = 8;
  }

  // Runs the query, and tells whether the planner applied the rule to it.
  bool applies(std::string_view rule, const std::string& sql, std::string* answer) {
    const std::string name = "sql: rule " + std::string(rule);
    const std::span<Mark> marks = all_marks();
    const auto mark = std::ranges::find_if(marks, [&](const Mark& m) { return m.name == name; });
    if (mark == marks.end()) return false;
    mark->reached = false;
    *answer = session_.run(sql).full_text(true);
    return mark->reached;
  }

  SessionNode node_;
  ClientSession session_{node_};
};

TEST_F(Rules, each_has_an_example_a_mark_and_a_switch) {
  std::set<std::string_view> tested;
  for (const Rule& rule : all_rules()) {
    SCOPED_TRACE(rule.name);
    ASSERT_TRUE(kRuleExamples.contains(rule.name));
    const std::string sql = kRuleExamples.at(rule.name);
    if (!tested.insert(rule.name).second) continue;
    std::string with, without;
    session_.set_up("RESET quorate.disabled_rules");
    EXPECT_TRUE(applies(rule.name, sql, &with)) << session_.explain(sql);
    EXPECT_FALSE(with.starts_with("ERROR")) << with;
    session_.set_up("SET quorate.disabled_rules = " + std::string(rule.name));
    EXPECT_FALSE(applies(rule.name, sql, &without));
    EXPECT_EQ(with, without);
  }
}

TEST_F(Rules, a_plan_made_without_a_rule_is_not_used_with_it) {
  const std::string sql = kRuleExamples.at("semi_joins");
  std::string answer;
  session_.set_up("SET quorate.disabled_rules = 'all'");
  EXPECT_FALSE(applies("semi_joins", sql, &answer));
  session_.set_up("SET quorate.disabled_rules = ''");
  EXPECT_TRUE(applies("semi_joins", sql, &answer));
}

TEST_F(Rules, the_setting_takes_a_list_of_known_names) {
  session_.set_up("SET quorate.disabled_rules = semi_joins, lookup_joins");
  session_.set_up("SET quorate.disabled_rules = ' Semi_Joins ,lookup_joins'");
  EXPECT_EQ(session_.run("SET quorate.disabled_rules = 'semi_joins, none'").status.sqlstate(),
            sqlstate::kInvalidParameterValue);
  std::string answer;
  for (const char* rule : {"semi_joins", "lookup_joins"})
    EXPECT_FALSE(applies(rule, kRuleExamples.at(rule), &answer));
}

}  // namespace
}  // namespace quorate::sql
