// When a statement gets plans for its values, when it must keep its generic plan, and that EXPLAIN
// shows the one that runs.
#include "sql/testing/planner_database.h"

namespace quorate::sql {
namespace {

class PlanChoice : public PlannerDatabase {
 protected:
  PlanChoice() { node_->services.plans.clear(); }
  bool is_generic(std::string_view statement) {
    return session_.explain(statement).find("$1") != std::string::npos;
  }
};

TEST_F(PlanChoice, optional_filters_use_the_index_of_the_given_value) {
  session_.set_up(
      "PREPARE q (int, int) AS SELECT * FROM orders WHERE ($1 IS NULL OR customer = $1) AND"
      " ($2 IS NULL OR id = $2) ORDER BY cents");
  EXPECT_EQ(rows_read("EXECUTE q (7, NULL)"), 10);
  EXPECT_EQ(rows_read("EXECUTE q (NULL, 7)"), 1);
  EXPECT_EQ(session_.run("EXECUTE q (NULL, NULL)").rows.size(), 3000u);
  EXPECT_FALSE(is_generic("EXECUTE q (7, NULL)"));
}

TEST_F(PlanChoice, a_parameter_proves_the_predicate_of_an_index) {
  session_.set_up("PREPARE q AS SELECT * FROM orders WHERE cents > $1");
  EXPECT_LE(rows_read("EXECUTE q (2990)"), 20);
  EXPECT_EQ(session_.run("EXECUTE q (2899)").rows.size(), 100u);
}

TEST_F(PlanChoice, the_protocol_and_functions_get_custom_plans) {
  const std::string count = "SELECT count(*) FROM orders WHERE $1::int IS NULL OR customer = $1";
  const int64_t before = rows_read_so_far();
  EXPECT_EQ(session_.prepared(count, {"7"}), "count:20\n10\nSELECT 1\n");
  EXPECT_EQ(rows_read_so_far() - before, 10);
  EXPECT_EQ(rows_read("DO $$ DECLARE c int := 7; BEGIN"
                      " PERFORM count(*) FROM orders WHERE c IS NULL OR customer = c; END $$"),
            10);
}

TEST_F(PlanChoice, cheap_statements_are_not_planned_again) {
  for (const char* sql :
       {"SELECT * FROM orders WHERE id = $1", "SELECT * FROM orders WHERE customer = $1",
        "SELECT * FROM orders o JOIN lines l ON l.order_id = o.id WHERE o.id = $1"}) {
    (void)session_.prepared(sql, {"1"});
    const size_t plans = node_->services.plans.size();
    for (const char* value : {"2", "3", "4"}) (void)session_.prepared(sql, {value});
    EXPECT_EQ(node_->services.plans.size(), plans) << sql;
  }
}

TEST_F(PlanChoice, a_generic_plan_that_has_read_much_is_given_up) {
  session_.set_up("PREPARE r AS SELECT * FROM orders WHERE created BETWEEN $1 AND $2");
  const std::string narrow = "EXECUTE r ('2020-01-02', '2020-01-02 01:00')";
  session_.set_up(narrow);
  EXPECT_TRUE(is_generic(narrow));
  session_.set_up("EXECUTE r ('2020-01-01', '2021-01-01')");
  EXPECT_FALSE(is_generic(narrow));
}

TEST_F(PlanChoice, plan_cache_mode_is_obeyed) {
  session_.set_up("PREPARE by_key AS SELECT * FROM orders WHERE id = $1");
  session_.set_up("PREPARE optional (int) AS SELECT * FROM orders WHERE $1 IS NULL OR id = $1");
  EXPECT_TRUE(is_generic("EXECUTE by_key (7)"));
  session_.set_up("SET plan_cache_mode = force_custom_plan");
  EXPECT_FALSE(is_generic("EXECUTE by_key (7)"));
  session_.set_up("SET plan_cache_mode = force_generic_plan");
  EXPECT_TRUE(is_generic("EXECUTE optional (7)"));
  EXPECT_EQ(rows_read("EXECUTE optional (7)"), 3000);
  // A query with literals has no parameters.
  EXPECT_EQ(rows_read("SELECT * FROM orders WHERE 7 IS NULL OR id = 7"), 1);
}

TEST_F(PlanChoice, explain_shows_the_shared_plan_where_that_runs) {
  const std::string query = "SELECT * FROM orders WHERE created BETWEEN '2020-01-02' AND ";
  session_.set_up(query + "'2020-01-02 01:00'");
  EXPECT_FALSE(is_generic(query + "'2020-01-02 02:00'"));
  // For its own values it would read the table.
  EXPECT_TRUE(is_generic(query + "'2021-01-01'"));
  session_.set_up(query + "'2021-01-01'");
  EXPECT_TRUE(session_.explain(query + "'2021-01-01'").starts_with("Seq Scan"));
}

TEST_F(PlanChoice, equal_values_do_not_merge_grouping_keys) {
  session_.set_up(
      "PREPARE q (int, int) AS SELECT id + $1, id + $2 FROM orders WHERE id = $1"
      " GROUP BY GROUPING SETS (id + $1, id + $2) ORDER BY 1");
  session_.set_up("SET plan_cache_mode = force_custom_plan");
  EXPECT_EQ(session_.run("EXECUTE q (1, 1)").rows, (std::vector<std::string>{"2|NULL", "NULL|2"}));
}

}  // namespace
}  // namespace quorate::sql
