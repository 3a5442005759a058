// A statement answers the same whatever ran before it: plans that are kept for others hold for
// every text under their key.
#include <gtest/gtest.h>

#include <iterator>
#include <sstream>

#include "runtime/random.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

// Texts that differ in their literals alone: `?` stands for one.
class Shapes {
 public:
  explicit Shapes(uint64_t seed) : random_(seed) {}

  std::string draw() {
    const std::string e = expression(2);
    switch (random_.below(12)) {
      case 0:
        return "INSERT INTO t (i, n, s) VALUES (" + value() + ", " + value() + ", " + value() +
               ") RETURNING *";
      case 1:
        return "UPDATE t SET " + pick({"i", "b", "n", "s", "v", "d", "f"}) + " = " + e +
               " WHERE i = " + value() + " RETURNING *";
      case 2:
        return "SELECT " + e + " AS a, i FROM t ORDER BY " + pick({"", "(", "-"}) + "? , i";
      case 3:
        return "SELECT count(*), " + e + " FROM t GROUP BY " + pick({"?", "(?)", "2, ?", "(2, ?)"});
      case 4:
        return "SELECT i, n FROM t ORDER BY i DESC LIMIT ? OFFSET ?";
      case 5:
        return "SELECT i FROM t WHERE " + column() + pick({" IN (", " NOT IN ("}) + value() + ", " +
               value() + ") ORDER BY i";
      case 6:
        return "SELECT " + e + " UNION ALL SELECT " + value();
      case 7:
        return "SELECT i FROM t WHERE " + e + pick({" = ", " < ", " >= ", " || "}) + column() +
               " ORDER BY i";
      case 8:
        return "SELECT x, pg_typeof(x) FROM (VALUES (" + value() + "), (" + value() + ")) v (x)";
      default:
        return "SELECT " + e + ", pg_typeof(" + e + ")";
    }
  }

  std::string fill(const std::string& shape) {
    static const std::vector<std::string> kLiterals = [] {
      std::istringstream all(
          "0 1 2 5 7 2147483647 2147483648 2147483649 3000000000 9223372036854775807 "
          "9223372036854775808 99999999999999999999 02147483648 2.5 19.99 1e3 .5 6. 1e-3 NULL "
          "'1' '2' '5' 'abc' 'it''s' '5h' '2020-01-02' '' 't' '3000000000' '1.50' '{\"a\":1}' "
          "'{1,2}' 't'::regclass");
      return std::vector<std::string>(std::istream_iterator<std::string>(all), {});
    }();
    // Mostly of one kind, so that keys meet.
    const uint64_t first = random_.below(kLiterals.size());
    std::string out;
    for (char c : shape) {
      if (c != '?')
        out += c;
      else
        out += kLiterals[random_.below(3) == 0 ? first : random_.below(kLiterals.size())];
    }
    return out;
  }

 private:
  std::string pick(std::initializer_list<const char*> list) {
    return list.begin()[random_.below(list.size())];
  }
  std::string column() { return pick({"i", "b", "n", "s", "v", "d", "f"}); }
  std::string type() {
    return pick({"int",           "bigint",      "numeric",    "numeric(4,1)", "numeric(?,?)",
                 "text",          "varchar(3)",  "varchar(?)", "char(3)",      "interval",
                 "interval hour", "interval(?)", "date",       "timestamptz",  "timestamp(0)",
                 "float8",        "bool",        "jsonb",      "int[]",        "regclass"});
  }
  std::string value() {
    switch (random_.below(9)) {
      case 0:
        return "-?";
      case 1:
        return "- ?";
      case 2:
        return "- (-?)";
      case 3:
        return "?::" + type();
      case 4:
        return pick({"date", "interval", "numeric", "bool", "float8", "timestamp"}) + " ?";
      case 5:
        return "+?";
      default:
        return "?";
    }
  }
  std::string expression(int depth) {
    if (depth == 0 || random_.below(4) == 0) return value();
    const std::string a = expression(depth - 1), b = expression(depth - 1);
    switch (random_.below(12)) {
      case 0:
        return "CASE WHEN " + a + " = " + b + " THEN " + value() + " ELSE " + value() + " END";
      case 1:
        return "coalesce(" + a + ", " + b + ")";
      case 2:
        return "greatest(" + a + ", " + b + ")";
      case 3:
        return "(" + a + ")::" + type();
      case 4:
        return a + " BETWEEN " + b + " AND " + value();
      case 5:
        return pick({"length", "abs", "round", "upper", "sum", "min", "array_agg"}) + "(" + a + ")";
      case 6:
        return "substr(" + a + ", ?, ?)";
      case 7:
        return "interval ? " + pick({"hour", "day", "minute to second"});
      case 8:
        return "ARRAY[" + a + ", " + b + "]";
      default:
        return "(" + a + pick({" + ", " - ", " * ", " / ", " || ", " % ", " = ", " < "}) + b + ")";
    }
  }
  runtime::Random random_;
};

constexpr const char* kTable =
    "CREATE TABLE t (i int, b bigint, n numeric(8,2), s text, v varchar(3), d date, f float8)";

TEST(PlanCache, statement_answers_as_on_a_fresh_node_whatever_ran_before) {
  SessionNode used, fresh;
  ClientSession hot(used), cold(fresh);
  for (ClientSession* s : {&hot, &cold}) {
    ASSERT_EQ(s->query(kTable), "CREATE TABLE\n");
    ASSERT_EQ(s->query("INSERT INTO t VALUES (1, 3000000000, 19.99, 'abc', 'a', '2020-01-02', 2.5),"
                       " (2, 2, 2, '2', '2', NULL, 1e3), (5, 7, 5, '', NULL, '2021-01-02', -1)"),
              "INSERT 0 3\n");
  }
  Shapes shapes(20261218);
  size_t answered = 0;
  for (int round = 0; round < 4000; ++round) {
    const std::string shape = shapes.draw();
    for (int i = 0; i < 4; ++i) {
      const std::string sql = shapes.fill(shape);
      const std::string want = cold.prepared(sql);
      ASSERT_EQ(hot.query(sql), want) << sql;
      answered += want.starts_with("ERROR") ? 0 : 1;
    }
    // Rows are few, so that each statement is quick.
    if (round % 50 == 49) {
      for (ClientSession* s : {&hot, &cold}) (void)s->query("DELETE FROM t WHERE i > 5 OR i < 1");
    }
  }
  EXPECT_GT(answered, 2000u);
  EXPECT_GT(used.services.plans.hits(), 1000u);
}

TEST(PlanCache, temporary_tables_end_only_the_plans_of_their_session) {
  SessionNode node;
  ClientSession plain(node), hider(node), changer(node);
  (void)plain.query("CREATE TABLE t AS SELECT 0 AS a");
  (void)hider.query("CREATE TEMP TABLE t AS SELECT 9 AS a");
  const auto row = [](int a) { return "a:23\n" + std::to_string(a) + "\nSELECT 1\n"; };
  for (ClientSession* s : {&plain, &hider, &changer}) (void)s->query("TABLE t");
  for (const auto& [change, a] :
       {std::pair{"CREATE TEMP TABLE u (a serial PRIMARY KEY); INSERT INTO u DEFAULT VALUES", 0},
        std::pair{"ALTER TABLE u RENAME TO t", 1},
        std::pair{"TRUNCATE t; INSERT INTO t DEFAULT VALUES", 2},
        std::pair{"CREATE INDEX ON t (a)", 2}, std::pair{"DROP TABLE t", 0},
        std::pair{"CREATE TEMP VIEW t AS SELECT 3 AS a", 3}, std::pair{"DISCARD TEMP", 0}}) {
    SCOPED_TRACE(change);
    ASSERT_EQ(changer.query(change).find("ERROR"), std::string::npos);
    EXPECT_EQ(changer.query("TABLE t"), row(a));
    const uint64_t hits = node.services.plans.hits();
    EXPECT_EQ(plain.query("TABLE t"), row(0));
    EXPECT_EQ(hider.query("TABLE t"), row(9));
    EXPECT_EQ(node.services.plans.hits(), hits + 2);
  }
  (void)hider.query("TABLE public.t");
  (void)changer.query("CREATE TEMP TABLE u (); TRUNCATE t; INSERT INTO t VALUES (5)");
  EXPECT_EQ(plain.query("TABLE t"), row(5));
  EXPECT_EQ(hider.query("TABLE public.t"), row(5));
}

TEST(PlanCache, class_of_a_literal_is_its_type) {
  SessionNode node;
  ClientSession s(node);
  (void)s.query("CREATE TABLE pay (id int PRIMARY KEY, n numeric)");
  EXPECT_EQ(s.query("INSERT INTO pay VALUES (1, 3000000000)"), "INSERT 0 1\n");
  EXPECT_EQ(s.query("INSERT INTO pay VALUES (2, 19.99)"), "INSERT 0 1\n");
  EXPECT_EQ(s.query("SELECT 6000000000 / 2.5 AS q"), "q:1700\n2400000000.00000000\nSELECT 1\n");
  EXPECT_EQ(s.query("SELECT 6000000000 / 3600000000 AS q"), "q:20\n1\nSELECT 1\n");
  for (auto [literal, type] :
       {std::pair{"-2147483648", "integer"}, std::pair{"2147483648", "bigint"},
        std::pair{"- 9223372036854775808", "bigint"}, std::pair{"9223372036854775808", "numeric"},
        std::pair{"- (-2147483648)", "bigint"}, std::pair{"02147483647", "integer"},
        std::pair{"1.", "numeric"}, std::pair{"1e3", "numeric"}}) {
    EXPECT_EQ(s.query("SELECT pg_typeof(" + std::string(literal) + ")"),
              "pg_typeof:2206\n" + std::string(type) + "\nSELECT 1\n")
        << literal;
  }
  // The sign belongs to the text, not to the first value that came with it.
  EXPECT_EQ(s.query("SELECT - 0 AS x"), "x:23\n0\nSELECT 1\n");
  EXPECT_EQ(s.query("SELECT - 5 AS x"), "x:23\n-5\nSELECT 1\n");
  EXPECT_TRUE(s.query("SELECT 0x10").starts_with("ERROR 42601"));
}

TEST(PlanCache, constants_that_shape_a_statement_are_not_shared) {
  SessionNode node;
  ClientSession s(node);
  (void)s.query("CREATE TABLE t (a int, b int); INSERT INTO t VALUES (1, 20), (2, 10)");
  EXPECT_EQ(s.query("SELECT a, b FROM t ORDER BY (1)"), "a:23|b:23\n1|20\n2|10\nSELECT 2\n");
  EXPECT_EQ(s.query("SELECT a, b FROM t ORDER BY (2)"), "a:23|b:23\n2|10\n1|20\nSELECT 2\n");
  EXPECT_TRUE(s.query("SELECT a, b FROM t ORDER BY -2").starts_with("ERROR 42P10"));
  EXPECT_TRUE(s.query("SELECT count(*) FROM t GROUP BY 'x'").starts_with("ERROR 42601"));
  EXPECT_EQ(s.query("SELECT 1.255::numeric(4,1)"), "numeric:1700\n1.3\nSELECT 1\n");
  EXPECT_EQ(s.query("SELECT 1.255::numeric(4,2)"), "numeric:1700\n1.26\nSELECT 1\n");
  EXPECT_EQ(s.query("SELECT '5'::interval hour"), "interval:1186\n05:00:00\nSELECT 1\n");
  EXPECT_EQ(s.query("SELECT '7'::interval hour"), "interval:1186\n07:00:00\nSELECT 1\n");
}

TEST(PlanCache, prepared_statements_keep_their_parameters_types) {
  SessionNode node;
  ClientSession s(node), other(node);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(s.prepared("SELECT $1 AS x", {"5"}, {oid::kInt4}), "x:23\n5\nSELECT 1\n");
    EXPECT_EQ(s.prepared("SELECT $1 AS x", {"5"}, {oid::kNumeric}), "x:1700\n5\nSELECT 1\n");
    EXPECT_EQ(s.prepared("SELECT $1 AS x", {"5"}), "x:25\n5\nSELECT 1\n");
  }
  (void)s.query("CREATE TABLE t (a int); INSERT INTO t VALUES (7)");
  const char* sql = "SELECT count(*) FROM t WHERE a = $1";
  (void)s.prepare("q", sql);
  EXPECT_EQ(s.execute("q", {"7"}), "count:20\n1\nSELECT 1\n");
  (void)other.query("DROP TABLE t; CREATE TABLE t (a text); INSERT INTO t VALUES ('7')");
  EXPECT_EQ(other.prepared(sql, {"7"}), "count:20\n1\nSELECT 1\n");
  // Its parameter was told to be an integer.
  EXPECT_TRUE(s.execute("q", {"7"}).starts_with("ERROR 42883"));
}

}  // namespace
}  // namespace quorate::sql
