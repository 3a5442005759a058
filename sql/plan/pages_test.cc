// Pages of a content system with skewed rows. Each query reads few rows, and gives what it gives without
// any rule.
#include <gtest/gtest.h>

#include <regex>

#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

class ContentPages : public testing::Test {
 protected:
  ContentPages() {
    session_.set_up(R"(
        CREATE TABLE doc (id int PRIMARY KEY, shelf int, made int, state text, deleted date);
        CREATE TABLE title (id int PRIMARY KEY, lang text, doc int, words text);
        INSERT INTO doc SELECT i, CASE WHEN i % 2 = 0 THEN 0 ELSE i % 800 END, -i,
          CASE WHEN i % 200 = 0 THEN 'new' WHEN i % 200 = 1 THEN 'retry' ELSE 'done' END,
          CASE WHEN i = 8 THEN current_date END FROM generate_series(1, 3000) i;
        INSERT INTO title SELECT i, (ARRAY['de', 'en', NULL])[1 + i % 3], i / 2, 'w' || i
          FROM generate_series(1, 3000) i;
        CREATE INDEX ON doc (shelf);
        CREATE INDEX ON doc (made);
        CREATE UNIQUE INDEX ON title (lang DESC, doc);
        ANALYZE doc, title)");
  }

  // The rows that all scans of the table have read, and at least one for each search.
  int rows_read(const std::string& table, const std::string& sql) {
    const std::regex scan(" on " + table + R"( .*actual.* rows=(\d+) loops=(\d+))");
    const std::regex removed(R"(Rows Removed by Filter: (\d+))");
    int rows = 0, loops = 0, scans = 0;
    for (const std::string& line : session_.run("EXPLAIN ANALYZE " + sql).rows) {
      if (line.find("(actual") != std::string::npos) loops = 0;
      if (std::smatch m; std::regex_search(line, m, scan)) {
        loops = stoi(m[2]);
        rows += std::max(1, stoi(m[1])) * loops;
        ++scans;
      } else if (std::regex_search(line, m, removed)) {
        rows += stoi(m[1]) * loops;
      }
    }
    EXPECT_GT(scans, 0) << sql;
    return rows;
  }

  // The plan has `step`.
  void expect_plan(const std::string& sql, std::string_view step) {
    SCOPED_TRACE(sql);
    const std::string plan = session_.explain(sql);
    EXPECT_NE(plan.find(step), std::string::npos) << plan;
    const Answer answer = session_.run(sql);
    EXPECT_FALSE(answer.rows.empty()) << answer.status.to_string();
    session_.set_up("SET quorate.disabled_rules = 'all'");
    EXPECT_EQ(answer.rows, session_.run(sql).rows) << plan;
    session_.set_up("RESET quorate.disabled_rules");
  }

  void expect_reads(const std::string& table, int most, const std::string& sql) {
    expect_plan(sql, table);
    EXPECT_LE(rows_read(table, sql), most) << session_.explain(sql);
  }

  SessionNode node_;
  ClientSession session_{node_};
};

TEST_F(ContentPages, a_scan_skips_to_each_value_of_the_first_column) {
  for (const std::string condition :
       {"doc = 500", "doc BETWEEN 7 AND 9", "doc > 1497 AND doc < 2000"}) {
    for (const char* order : {"lang DESC, doc", "lang, doc DESC", "id"})
      expect_plan("SELECT id FROM title WHERE " + condition + " ORDER BY " + order, "Index Cond: ");
  }
  // Far more values than the statistics know.
  session_.set_up(
      "INSERT INTO title SELECT 5000 + i, 'x' || i, 500 + i % 2 FROM generate_series(1, 99) i");
  expect_plan("SELECT id FROM title WHERE doc = 500 ORDER BY lang, id", "Index Cond: (doc = 500)");
}

TEST_F(ContentPages, nested_rows_are_found_only_for_the_page) {
  session_.set_up("CREATE INDEX ON title (doc)");
  const std::string page = " ORDER BY d.id % 7, d.id LIMIT 5 OFFSET 20";
  for (const std::string join :
       {"LEFT JOIN LATERAL (SELECT max(words) AS words FROM title WHERE doc = d.id) t ON true",
        "CROSS JOIN LATERAL (SELECT max(words) AS words FROM title WHERE doc = d.id) t",
        "LEFT JOIN LATERAL (SELECT words FROM title WHERE doc = d.id ORDER BY id LIMIT 1) t ON "
        "true",
        "LEFT JOIN title t ON t.id = d.id + 1"}) {
    const std::string sql = "SELECT d.id, t.words || d.state FROM doc d " + join + page;
    expect_plan(sql, "Limit");
    EXPECT_LE(rows_read("title", sql), 10) << sql;
  }
  const std::string several =
      "SELECT d.id, t.doc FROM doc d LEFT JOIN title t ON t.doc = d.id" + page;
  expect_plan(several, "Limit");
  EXPECT_LE(rows_read("title", several), 50);
}

TEST_F(ContentPages, the_newest_children_of_large_and_small_parents) {
  const std::string sql =
      "SELECT ARRAY(SELECT id FROM doc WHERE shelf = s ORDER BY made LIMIT 5) "
      "FROM unnest('{0, 1, 2, NULL, 0, 799}'::bigint[]) s";
  expect_plan(sql, "the value of shelf is common");
  EXPECT_LE(rows_read("doc", sql), 100);
}

TEST_F(ContentPages, a_costly_function_runs_after_the_limit) {
  expect_plan("SELECT id, ts_headline(words, 'w7') FROM title ORDER BY doc % 5, id LIMIT 3",
              "Sort");
  const Answer answer = session_.run(
      "SELECT jsonb_build_array(1 / (id - 3000)) FROM title ORDER BY doc + 0, id LIMIT 1");
  EXPECT_EQ(answer.rows, std::vector<std::string>{"[0]"});
}

TEST_F(ContentPages, a_partial_index_is_estimated_and_trusted) {
  session_.set_up("CREATE INDEX live ON doc (state) WHERE deleted IS NULL");
  expect_plan("SELECT count(*) FROM doc WHERE deleted IS NULL AND state = 'done'",
              "Index Only Scan using live");
  expect_plan("SELECT deleted, id FROM doc WHERE deleted IS NULL AND state = 'new' ORDER BY id",
              "Index Scan using live");
  const Answer plan =
      session_.run("EXPLAIN SELECT id FROM doc WHERE deleted IS NULL AND state = 'done'");
  EXPECT_NE(plan.rows[0].find("rows=29"), std::string::npos) << plan.rows[0];
}

TEST_F(ContentPages, an_array_proves_a_predicate) {
  session_.set_up("CREATE INDEX due ON doc (id) WHERE state IN ('new', 'retry')");
  const std::string first = " ORDER BY id LIMIT 5";
  expect_plan("SELECT id FROM doc WHERE state = ANY ('{retry,new}')" + first, "using due");
  expect_plan("SELECT id FROM doc WHERE state = ANY ('{new}')" + first, "using due");
  const std::string wider = "SELECT id FROM doc WHERE state = ANY ('{new,done}')" + first;
  EXPECT_EQ(session_.explain(wider).find("using due"), std::string::npos);
  session_.set_up("PREPARE next (text[]) AS SELECT id FROM doc WHERE state = ANY ($1)" + first);
  EXPECT_LE(rows_read("doc", "EXECUTE next('{new}')"), 30);
  EXPECT_EQ(session_.run("EXECUTE next('{done}')").rows[0], "2");
}

TEST_F(ContentPages, a_limit_does_not_make_a_scan_wait_for_a_rare_or) {
  session_.set_up(
      "CREATE INDEX ON title (lower(words)); CREATE INDEX ON title (doc); ANALYZE title");
  expect_reads(
      "title", 5,
      "SELECT id FROM title WHERE lower(words) = 'w2990' OR doc = 1499 ORDER BY id LIMIT 1");
  expect_reads("doc", 10, "SELECT id FROM doc WHERE shelf = 0 OR made = -7 ORDER BY id LIMIT 3");
}

TEST_F(ContentPages, a_range_reaches_into_a_subquery_that_stays) {
  expect_reads("doc", 40,
               "SELECT g, sum(d.n) FROM generate_series(1, 4) g LEFT JOIN (SELECT made, "
               "coalesce(shelf, 0) AS n FROM doc) d "
               "ON d.made >= -10 * g AND d.made < 5 - 10 * g GROUP BY g ORDER BY g");
}

TEST_F(ContentPages, a_table_is_joined_before_functions_that_it_does_not_need) {
  session_.set_up("CREATE INDEX ON title (doc)");
  const std::string from =
      " FROM doc d LEFT JOIN regexp_split_to_table(d.state, 'o') a ON true LEFT JOIN "
      "regexp_split_to_table(a, 'n') b ON true LEFT JOIN title t ON ";
  expect_reads("title", 20,
               "SELECT d.id, b, t.id" + from + "t.doc = d.id WHERE d.shelf = 3 ORDER BY 1, 2, 3");
  expect_plan(
      "SELECT d.id, b, t.id" + from + "t.doc = length(b) WHERE d.shelf = 3 ORDER BY 1, 2, 3",
      "title");
}

TEST_F(ContentPages, the_first_children_of_a_large_parent_are_found_in_order) {
  const std::string page = " ORDER BY made LIMIT 5";
  session_.set_up(
      "CREATE TABLE shelf (id int PRIMARY KEY); INSERT INTO shelf SELECT generate_series(0, 799); "
      "ANALYZE shelf");
  expect_reads(
      "doc", 300,
      "SELECT id FROM doc WHERE EXISTS (SELECT FROM shelf s WHERE s.id = shelf AND s.id = 0)" +
          page);
  expect_reads("doc", 300,
               "SELECT d.id FROM doc d JOIN shelf s ON s.id = d.shelf WHERE s.id = 0" + page);
  expect_reads("doc", 10,
               "SELECT d.id FROM doc d JOIN shelf s ON s.id = d.shelf WHERE s.id = 3" + page);
}

TEST_F(ContentPages, a_subquery_runs_once_for_equal_values) {
  expect_reads("title", 30,
               "SELECT sum((SELECT doc FROM title WHERE id = length(state))) FROM doc");
  const std::string both =
      "UPDATE doc d SET (shelf, state) = (SELECT doc, words FROM title WHERE id = d.id) WHERE id "
      "<= 100";
  EXPECT_EQ(rows_read("title", both), 100);
}

TEST_F(ContentPages, rows_are_found_by_their_ctids) {
  session_.set_up(
      "CREATE TABLE log AS SELECT id AS n FROM doc; CREATE INDEX ON log (n); ANALYZE log");
  for (const std::string test : {"IN (SELECT ctid FROM log WHERE n < 50 LIMIT 5)",
                                 "= ANY (ARRAY(SELECT ctid FROM log WHERE n < 50 LIMIT 5))"})
    EXPECT_LE(rows_read("log", "DELETE FROM log WHERE ctid " + test), 60) << test;
  EXPECT_EQ(session_.run("SELECT count(*) FROM log").rows[0], "2990");
  for (const std::string table : {"log", "doc"}) {
    const std::string tids =
        session_.run("SELECT array_agg(ctid::text) FROM (SELECT ctid FROM " + table + " LIMIT 3) s")
            .rows[0];
    expect_reads(table, 3,
                 "SELECT * FROM " + table + " WHERE ctid = ANY ('" + tids + "'::tid[]) ORDER BY 1");
  }
}

}  // namespace
}  // namespace quorate::sql
