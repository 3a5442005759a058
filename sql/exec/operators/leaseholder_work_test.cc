// A leaseholder must compute what SQL does, or leave the row to SQL. The reference is the same query
// with the rule scan_programs switched off. Rows hold the values at the edges of their types, and
// stand in keys and index entries of every shape.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <regex>

#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

// A capital letter after # stands for one of these texts. The first one of each ends the recursion.
const std::map<char, std::vector<std::string_view>> kPushedTexts = {
    {'i', {"0", "1", "-1", "2", "7", "NULL::int", "32767", "-32768"}},
    {'b', {"#i", "#i", "#i", "2147483647", "9223372036854775807", "-9223372036854775807"}},
    {'n',
     {"1.5", "1.25", "-0.75", "0", "#i", "'NaN'::numeric", "1e30", "1e-20",
      "92233720368547758.07"}},
    {'f',
     {"0.0::float8", "'-0'::float8", "1.5::float4", "'NaN'::float8", "'-inf'::float8",
      "0.1::float4", "NULL::float8"}},
    {'s', {"'a'", "''", "'a '", "'ab'", "'bab'", "'é'", "NULL", "repeat('a', 300)"}},
    {'y',
     {"'\\x00'::bytea", "'\\x'::bytea", "'\\x0001'::bytea", "'\\xff00ff'::bytea", "NULL::bytea"}},
    {'d',
     {"date '2024-03-31'", "date '1999-12-31'", "date 'infinity'", "date '-infinity'",
      "NULL::date"}},
    {'t', {"timestamp '2024-03-31'", "timestamp '2024-03-31 01:30'", "timestamp 'infinity'", "#d"}},
    {'e', {"'low'::level", "'high'::level", "'mid'::level", "NULL::level"}},
    {'o', {"true", "false", "NULL::bool"}},
    {'O', {"=", "<", ">=", "<>", ">", "<="}},
    {'N',
     {"a", "id", "k", "small", "big", "n", "q", "#i", "#n", "(#N + #N)", "(#N - #N)", "(#N * #N)",
      "(-#I)", "#I::numeric", "#I::bigint", "coalesce(#N, #N)", "CASE WHEN #P THEN #N ELSE #N END",
      "CASE WHEN #P THEN #N END"}},
    {'I', {"a", "id", "k", "small", "big"}},
    {'S', {"s", "name", "v", "c::text", "coalesce(s, #s)"}},
    {'P',
     {"a #O #i",
      "#N #O #N",
      "#N #O #N",
      "#b #O #I",
      "#N IN (#i, #n)",
      "#I NOT IN (#i, #i)",
      "#I #O ANY (ARRAY[#i, #b])",
      "#I #O ALL (ARRAY[#i, #i])",
      "a = ANY ('{}')",
      "a <> ALL (NULL)",
      "f #O #f",
      "r #O f",
      "#S #O #s",
      "#S #O #S",
      "c #O #s",
      "c IN ('a', 'ab ')",
      "c #O v",
      "#S LIKE '%a%'",
      "#S NOT LIKE 'a%b'",
      "c LIKE 'a '",
      "s LIKE '_a%'",
      "s LIKE '%a%b%'",
      "y #O #y",
      "d #O #d",
      "d #O #t",
      "ts #O d",
      "ts #O #t",
      "tz #O #t",
      "e #O #e",
      "flag",
      "NOT flag",
      "on_key",
      "#G IS NULL",
      "#G IS NOT NULL",
      "(#P) IS NOT TRUE",
      "(#P) IS FALSE",
      "(#P OR #P)",
      "(#P AND #P)",
      "NOT (#P)",
      "(#o OR #P)"}},
    {'G',
     {"a", "id", "k", "s", "name", "c", "y", "d", "e", "flag", "on_key", "u", "late", "a + k"}},
    {'A',
     {"count(*)", "count(#G)", "count(j)", "sum(#N)", "avg(#I)", "min(#N) + 0.0 = 0", "max(#I)",
      "max(#S)", "min(d)", "max(tz)", "min(e)", "sum(late)", "count(*) FILTER (WHERE #P)",
      "sum(#N) FILTER (WHERE #P)"}},
    {'K', {"a", "k", "n", "f", "s", "name", "c", "d", "e", "y", "late"}},
    {'D', {"", "DESC", "NULLS FIRST", "DESC NULLS LAST"}},
    {'T', {"t", "t", "parts"}},
    {'W', {"true", "#P", "#P", "#P AND #P", "a = #i AND #P", "s >= #s AND #P", "n < #n AND #P"}},
    {'Q',
     {"SELECT id, #G FROM #T WHERE #W", "SELECT #A, #A FROM #T WHERE #W",
      "SELECT #G, #G, #A FROM #T WHERE #W GROUP BY 1, 2",
      "SELECT id, name FROM #T WHERE #W ORDER BY #K #D, id LIMIT 3",
      "SELECT s, y, count(*), sum(k), max(name) FROM t WHERE s >= '' AND y #O #y GROUP BY 1, 2",
      "SELECT flag, on_key, sum(n), min(id) FROM t WHERE n > -5 AND name #O #s GROUP BY 1, 2",
      "SELECT name, sum(big), count(small) FROM t WHERE u IS NOT NULL AND k #O #i GROUP BY 1"}},
};

class LeaseholderWorkTest : public testing::Test {
 protected:
  static uint64_t number_from(const char* variable, uint64_t otherwise) {
    const char* text = std::getenv(variable);
    return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
  }

  LeaseholderWorkTest() {
    node_.client.runs_programs = true;
    session_.set_up(R"(
        SET TimeZone = 'Europe/Berlin';
        CREATE TYPE level AS ENUM ('low', 'high');
        CREATE DOMAIN quantity AS int CHECK (VALUE < 100000);
        CREATE TABLE t (id int, k int, name text, on_key bool, a int, small int2, big int8, n numeric,
                        q quantity, f float8, r float4, s text, v varchar(400), c char(2), y bytea,
                        d date, ts timestamp, tz timestamptz, e level, flag bool, u uuid, j json,
                        PRIMARY KEY (k, name, on_key, id));
        CREATE INDEX ON t (a DESC, d);
        CREATE INDEX ON t (s DESC, y DESC);
        CREATE INDEX ON t (n DESC, flag DESC);
        CREATE UNIQUE INDEX ON t (u) INCLUDE (small, big);
        CREATE TABLE parts (LIKE t) PARTITION BY RANGE (id);
        CREATE TABLE early PARTITION OF parts FOR VALUES FROM (0) TO (150);
        CREATE TABLE others (gone int, LIKE t);
        ALTER TABLE others DROP gone;
        ALTER TABLE parts ATTACH PARTITION others DEFAULT)");
    session_.set_up("ALTER TYPE level ADD VALUE 'mid' BEFORE 'high'");
    add_rows(0, 280);
    session_.set_up(
        "ALTER TABLE t ADD late int DEFAULT 5; ALTER TABLE parts ADD late int DEFAULT 5");
    add_rows(280, 320);
    session_.set_up("INSERT INTO parts TABLE t");
    node_.server.rows["t"] = 1e6;
  }

  void add_rows(int from, int to) {
    std::string values;
    for (int id = from; id < to; ++id) {
      values += expand(fmt::format(
          "{}({}, coalesce(#i, 3), coalesce(#s, 'z'), {}, #i, #i, #b, #n, #i, #f, #f, #s, #s, "
          "left(#s, 2), #y, #d, #t, #t, #e, #o, nullif(lpad('{}', 32, '0'), lpad('7', 32, "
          "'0'))::uuid, "
          "nullif('{}', '0')::json)",
          id == from ? "" : ", ", id, id % 2 == 0, id, id % 3));
    }
    session_.set_up("INSERT INTO t VALUES " + values);
  }

  std::string expand(std::string_view text, int depth = 0) {
    std::string out;
    for (size_t i = 0; i < text.size(); ++i) {
      if (text[i] != '#') {
        out += text[i];
        continue;
      }
      const std::vector<std::string_view>& choices = kPushedTexts.at(text[++i]);
      const bool ends = depth > 4 && (text[i] == 'N' || text[i] == 'P');
      out += " " + expand(choices[ends ? 0 : random_.below(choices.size())], depth + 1);
    }
    return out;
  }

  Answer sorted_answer(const std::string& sql, std::string_view disabled_rules) {
    session_.set_up(fmt::format("SET quorate.disabled_rules = '{}'", disabled_rules));
    Answer out = session_.run(sql);
    std::ranges::sort(out.rows);
    return out;
  }

  void compare_random_queries(uint64_t count) {
    uint64_t answered = 0;
    for (uint64_t i = 0; i < count; ++i) {
      const std::string sql = expand("#Q");
      const Answer expected = sorted_answer(sql, "scan_programs"), found = sorted_answer(sql, "");
      // Conditions have no fixed order, so a leaseholder may remove a row before another one fails.
      if (!expected.status.ok()) {
        ASSERT_TRUE(expected.status.sqlstate().view().starts_with("22"))
            << sql << expected.status.to_string();
        if (sql.find(" AND ") != std::string::npos) continue;
      }
      ASSERT_EQ(found.status.ok(), expected.status.ok()) << sql << found.status.to_string();
      if (!found.status.ok()) continue;
      ASSERT_EQ(found.rows, expected.rows) << sql;
      answered += found.rows.empty() ? 0 : 1;
    }
    EXPECT_GT(answered, count / 2);
  }

  // The rows that were not sent.
  int handled(const std::string& sql) {
    int sum = 0;
    std::smatch found;
    static const std::regex kLine("Rows Handled by Leaseholder: (\\d+)");
    for (const std::string& line : session_.run("EXPLAIN ANALYZE " + sql).rows)
      if (std::regex_search(line, found, kLine)) sum += std::stoi(found[1]);
    return sum;
  }

  runtime::Random random_{number_from("QUORATE_SEED", 1)};
  SessionNode node_;
  ClientSession session_{node_};
};

TEST_F(LeaseholderWorkTest, programs_do_not_change_a_result) {
  compare_random_queries(number_from("QUORATE_QUERIES", 300));
}

TEST_F(LeaseholderWorkTest, a_group_has_the_type_of_its_cast) {
  const std::string sql = "SELECT a::numeric, k::numeric, count(*) FROM t GROUP BY 1, 2";
  EXPECT_EQ(handled(sql), 320);
  EXPECT_EQ(sorted_answer(sql, "").rows, sorted_answer(sql, "scan_programs").rows);
}

TEST_F(LeaseholderWorkTest, usual_queries_send_no_rows) {
  for (const char* sql :
       {"SELECT count(*) FROM t WHERE small < id OR c = 'a' OR s LIKE '%b%' OR f > 1 OR e = 'mid'",
        "SELECT k, on_key, sum(small * 1.5 - id) FROM t WHERE small > 0 GROUP BY 1, 2",
        "SELECT flag, count(*) FILTER (WHERE tz > date '2020-01-01'), min(e) FROM t GROUP BY 1",
        "SELECT d, sum(CASE WHEN on_key THEN id ELSE 1 END) FROM parts GROUP BY 1"})
    EXPECT_EQ(handled(sql), 320) << sql;
  const std::string of_index = " FROM t WHERE a = 7";
  const int rows = std::stoi(session_.run("SELECT count(*)" + of_index).rows.at(0));
  ASSERT_NE(session_.explain("SELECT max(small)" + of_index).find("Index"), std::string::npos);
  EXPECT_EQ(handled("SELECT d, sum(id)" + of_index + " GROUP BY 1"), rows);
  EXPECT_EQ(handled("SELECT max(small)" + of_index + " AND on_key AND flag"), rows);
  EXPECT_GT(handled("SELECT s FROM parts ORDER BY id DESC LIMIT 2"), 300);
}

}  // namespace
}  // namespace quorate::sql
