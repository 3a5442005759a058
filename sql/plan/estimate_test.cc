// Estimates that single columns cannot give, and the statistics that a load leaves behind. Each
// estimate is compared with the number of rows that the query really has.
#include <gtest/gtest.h>

#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

class Estimates : public testing::Test {
 protected:
  // A city is in one of 10 countries and has 20 rows. Only 1 row in 20 is `odd`, all in country 1.
  void add_places(int rows) {
    session_.set_up(
        "CREATE TABLE places (id int PRIMARY KEY, country int, city int, kind text, name text)");
    session_.set_up(insert_places(rows));
  }
  static std::string insert_places(int rows) {
    return "INSERT INTO places SELECT i, i % 10, i % 100, CASE WHEN i % 20 = 1 THEN 'odd' END, "
           "md5(i::text) FROM generate_series(1, " +
           std::to_string(rows) + ") i";
  }

  // The estimated rows of the query, divided by its real rows.
  double ratio(const std::string& query) {
    const std::string top = session_.run("EXPLAIN " + query).rows.at(0);
    const double real =
        std::stod(session_.run("SELECT count(*) FROM (" + query + ") q").rows.at(0));
    return std::stod(top.substr(top.find("rows=") + 5)) / std::max(1.0, real);
  }
  bool is_close(const std::string& query) { return !differ_by(1.6, ratio(query), 1); }
  bool is_far(const std::string& query) { return differ_by(4, ratio(query), 1); }
  // Each query is estimated badly, and well once `statement` has run and the table is analyzed.
  void expect_mended_by(const std::string& statement, const std::vector<std::string>& queries) {
    session_.set_up("DROP STATISTICS IF EXISTS s; ANALYZE places");
    for (const std::string& query : queries) EXPECT_TRUE(is_far(query)) << query;
    session_.set_up(statement);
    session_.set_up("ANALYZE places");
    for (const std::string& query : queries)
      EXPECT_TRUE(is_close(query)) << statement << "\n" << query << "\n" << ratio(query);
  }
  bool has_statistics() {
    return !session_.run("SELECT FROM pg_stats WHERE tablename = 'places'").rows.empty();
  }

  SessionNode node_;
  ClientSession session_{node_};
};

TEST_F(Estimates, each_kind_of_statistics_object_is_used) {
  add_places(2000);
  const std::string from = "SELECT * FROM places WHERE ";
  expect_mended_by(
      "CREATE STATISTICS s (ndistinct) ON country, city FROM places",
      {"SELECT country, city FROM places GROUP BY 1, 2",
       "SELECT a.id FROM places a JOIN places b USING (country, city) WHERE a.id < 50"});
  expect_mended_by("CREATE STATISTICS s (dependencies) ON country, city, kind FROM places",
                   {from + "country = 3 AND city = 13"});
  expect_mended_by("CREATE STATISTICS s (mcv) ON country, kind FROM places",
                   {from + "country = 1 AND kind = 'odd'", from + "country = 2 AND kind = 'odd'",
                    from + "country < 2 AND kind IN ('odd', 'rare')"});
  expect_mended_by("CREATE STATISTICS s ON (id % 20), city FROM places",
                   {from + "id % 20 = 13", "SELECT id % 20 FROM places GROUP BY 1"});
  EXPECT_TRUE(is_close(from + "id % 20 = 13 AND city = 13"));
  session_.set_up("CREATE INDEX ON places (country, city)");
  expect_mended_by("CREATE STATISTICS s ON country, city FROM places",
                   {from + "country = 3 AND city = 13"});
}

TEST_F(Estimates, statistics_of_keys_that_have_changed_are_ignored) {
  add_places(1200);
  session_.set_up("CREATE STATISTICS s ON (coalesce(country)), (100 / city), kind FROM places");
  session_.set_up("ANALYZE places");
  session_.set_up(
      "DROP STATISTICS s; ALTER TABLE places DROP COLUMN country; ALTER TABLE places RENAME kind "
      "TO "
      "country");
  EXPECT_EQ(session_.run("SELECT id FROM places WHERE coalesce(country) = 'odd' AND city = 1")
                .rows.size(),
            12u);
}

TEST_F(Estimates, the_expression_of_an_index_has_statistics) {
  add_places(2000);
  expect_mended_by("CREATE INDEX ON places (upper(name))",
                   {"SELECT * FROM places WHERE upper(name) = upper(md5('7'))"});
}

TEST_F(Estimates, a_pattern_is_tried_on_the_sampled_values) {
  add_places(2000);
  session_.set_up("ANALYZE");
  for (const char* test :
       {"name NOT LIKE '%abc%'", "kind ILIKE '%D'", "kind ~ 'd+'", "country NOT IN (1, 2)"})
    EXPECT_TRUE(is_close(std::string("SELECT * FROM places WHERE ") + test)) << test;
  EXPECT_LT(ratio("SELECT * FROM places WHERE name LIKE '%abc%'"), 4);
}

TEST_F(Estimates, a_small_table_grows_only_by_more_than_the_error_of_its_stored_size) {
  add_places(600);
  session_.set_up("ANALYZE");
  node_.server.rows["places"] = 6000;
  EXPECT_TRUE(is_close("SELECT * FROM places WHERE country = 1"));
  node_.server.rows["places"] = 60'000;
  EXPECT_GT(ratio("SELECT * FROM places"), 50);
}

TEST_F(Estimates, a_load_into_an_empty_table_leaves_statistics) {
  add_places(0);
  session_.set_up("BEGIN; SAVEPOINT s;" + insert_places(5100) + "; ROLLBACK TO s; COMMIT");
  EXPECT_FALSE(has_statistics());
  session_.set_up(insert_places(5100));
  EXPECT_TRUE(has_statistics());
  EXPECT_TRUE(is_close("SELECT * FROM places WHERE kind = 'odd'"));
}

TEST_F(Estimates, a_new_index_leaves_statistics_of_a_table_that_was_loaded_in_pieces) {
  add_places(2600);
  session_.set_up("INSERT INTO places SELECT -id, country, city, kind FROM places");
  EXPECT_FALSE(has_statistics());
  node_.server.rows["places"] = 5200;
  session_.set_up("CREATE INDEX ON places (kind) WHERE kind IS NOT NULL");
  EXPECT_TRUE(is_close("SELECT * FROM places WHERE country = 3"));
}

}  // namespace
}  // namespace quorate::sql
