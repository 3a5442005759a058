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

  // The rows that all scans of the table have given.
  int rows_read(const std::string& table, const std::string& sql) {
    const std::regex scan(" on " + table + R"( .*actual.* rows=(\d+) loops=(\d+))");
    int rows = 0;
    for (const std::string& line : session_.run("EXPLAIN ANALYZE " + sql).rows)
      if (std::smatch m; std::regex_search(line, m, scan)) rows += stoi(m[1]) * stoi(m[2]);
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

}  // namespace
}  // namespace quorate::sql
