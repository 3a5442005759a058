// Which plans sub-queries and outer joins get, in EXPLAIN's words. Their answers are in
// tests/sqllogic/semijoins.txt.
#include "sql/plan/rewrite.h"

#include <gtest/gtest.h>

#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

class Rewrite : public testing::Test {
 protected:
  Rewrite() : session_(node_) {
    for (const char* sql :
         {"CREATE TABLE a (id int PRIMARY KEY, k int, v int NOT NULL)",
          "CREATE TABLE b (id int PRIMARY KEY, k int, v int NOT NULL)",
          "CREATE TABLE c (id int PRIMARY KEY, a_id int)", "CREATE INDEX c_a ON c (a_id)"})
      session_.set_up(sql);
    node_.server.rows["c"] = 1e6;
  }
  void expect(std::string_view sql, std::vector<std::string> parts, std::string_view absent = "?") {
    const std::string text = session_.explain(sql);
    for (const std::string& part : parts)
      EXPECT_NE(text.find(part), std::string::npos) << part << " in\n" << sql << "\n" << text;
    EXPECT_EQ(text.find(absent), std::string::npos) << absent << " in\n" << sql << "\n" << text;
  }

  SessionNode node_;
  ClientSession session_;
};

TEST_F(Rewrite, conditions_with_subqueries_are_joins) {
  expect("SELECT * FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.k = a.k LIMIT 1)",
         {"Hash Semi Join\n  Hash Cond: (b.k = a.k)"}, "SubPlan");
  expect("SELECT * FROM a WHERE NOT EXISTS (SELECT 1 FROM b WHERE b.k = a.k AND b.v <> a.v)",
         {"Hash Anti Join", "Join Filter: (b.v <> a.v)"}, "SubPlan");
  expect("SELECT * FROM a WHERE k IN (SELECT k FROM b)", {"Hash Semi Join"}, "SubPlan");
  expect("SELECT * FROM a WHERE v NOT IN (SELECT v FROM b)", {"Hash Anti Join"}, "SubPlan");
  // Nulls on either side: no join tells unknown from false without a key of its own.
  expect("SELECT * FROM a WHERE k NOT IN (SELECT k FROM b)", {"SubPlan"}, "Anti");
  expect("DELETE FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.k = a.k)", {"Hash Semi Join"});
}

TEST_F(Rewrite, few_rows_are_probed) {
  expect("SELECT * FROM a WHERE id = 1 AND EXISTS (SELECT 1 FROM c WHERE c.a_id = a.id)",
         {"Nested Loop Semi Join", "using c_a"});
  expect("SELECT * FROM a WHERE id = 1 AND NOT EXISTS (SELECT 1 FROM c WHERE c.id = a.k)",
         {"Lookup Anti Join"});
}

TEST_F(Rewrite, values_of_subqueries_are_groups) {
  expect("SELECT id, (SELECT count(*) FROM b WHERE b.k = a.k) FROM a", {"Hash Left Join"},
         "SubPlan");
  expect("SELECT id FROM a WHERE v = 1 OR EXISTS (SELECT 1 FROM b WHERE b.k = a.k)",
         {"Hash Left Join"}, "SubPlan");
  // An index gives them quickly; a group that nobody asks for must not fail.
  expect("SELECT id, (SELECT count(*) FROM c WHERE c.a_id = a.id) FROM a", {"SubPlan", "c_a"});
  expect("SELECT id, (SELECT sum(1 / b.v) FROM b WHERE b.k = a.k) FROM a", {"SubPlan"});
}

TEST_F(Rewrite, what_cannot_be_sure_stays) {
  expect("SELECT * FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.k = a.k AND random() < 0.5)",
         {"SubPlan"}, "Semi");
  expect("SELECT * FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.k = a.k OFFSET 1)", {"SubPlan"},
         "Semi");
  expect("SELECT * FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.k = a.k FOR UPDATE)", {"SubPlan"},
         "Semi");
}

TEST_F(Rewrite, one_value_and_few_named_rows_are_keys) {
  expect("SELECT * FROM a WHERE id = (SELECT max(k) FROM b)", {"Point Get", "InitPlan"});
  expect("UPDATE a SET v = 1 WHERE id IN (SELECT id FROM a LIMIT 3 FOR UPDATE SKIP LOCKED)",
         {"\n  ->  Point Get"});
}

TEST_F(Rewrite, from_is_one_list_of_relations) {
  expect("SELECT * FROM (SELECT id AS x, v FROM a) s WHERE x = 3", {"Point Get"}, "Filter");
  expect("SELECT count(*) FROM a, b JOIN LATERAL (VALUES (a.k)) s(x) ON b.k = s.x", {"Hash Join"},
         "Nested Loop");
  expect("SELECT * FROM a LEFT JOIN b ON a.k = b.k WHERE b.id = 3", {"Point Get"}, "Left");
  expect("SELECT * FROM a LEFT JOIN b ON a.k = b.k WHERE b.id IS NULL", {"Hash Left Join"});
  // Order comes through semi and outer joins.
  expect("SELECT a.id FROM a LEFT JOIN b ON a.k = b.k ORDER BY a.id", {"Hash Left Join"}, "Sort");
  expect("SELECT a.id FROM a LEFT JOIN b ON a.k = b.k WHERE a.id = 1 ORDER BY b.id", {"Sort"});
}

}  // namespace
}  // namespace quorate::sql
