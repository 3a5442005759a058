#include "sql/parse/parse.h"

#include <gtest/gtest.h>
#include <pg_query.h>
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "base/stack.h"
#include "sql/parse/length.h"
#include "sql/parse/lift.h"
#include "sql/parse/normalize.h"
#include "sql/parse/tokens.h"

namespace quorate::sql {
namespace {

TEST(Parse, string_is_split_into_its_statements) {
  auto list = parse("  SELECT 1; INSERT INTO t VALUES ('a;b') ;\n;COMMIT");
  ASSERT_TRUE(list.ok());
  ASSERT_EQ(list->size(), 3u);
  EXPECT_EQ((*list)[0].text(), "SELECT 1");
  EXPECT_EQ((*list)[1].text(), "INSERT INTO t VALUES ('a;b') ");
  EXPECT_EQ((*list)[2].tag(), "COMMIT");
  EXPECT_TRUE((*list)[2].is_transaction_control());
  EXPECT_TRUE(parse(" ; ")->empty());
}

TEST(Parse, syntax_error_has_postgres_message_and_character_position) {
  auto bad = parse("SELECT 'é' FROM WHERE");
  ASSERT_FALSE(bad.ok());
  EXPECT_EQ(bad.status().sqlstate(), sqlstate::kSyntaxError);
  EXPECT_EQ(bad.status().message(), "syntax error at or near \"WHERE\"");
  EXPECT_EQ(bad.status().fields().position, 17);
}

TEST(Parse, as_of_belongs_to_its_statement_and_moves_nothing) {
  const std::string text =
      "SELECT a FROM t /* as of system time '1' */ As Of System Time '-1s' WHERE b = 'AS OF SYSTEM "
      "TIME ''x''';BEGIN AS OF SYSTEM TIME 'it''s'; SELECT 1; START TRANSACTION READ ONLY AS OF "
      "SYSTEM TIME 'y'";
  auto list = parse(text);
  ASSERT_TRUE(list.ok()) << list.status().to_string();
  ASSERT_EQ(list->size(), 4u);
  EXPECT_EQ((*list)[0].as_of(), "-1s");
  EXPECT_EQ((*list)[1].as_of(), "it's");
  EXPECT_EQ((*list)[2].as_of(), "");
  EXPECT_EQ((*list)[3].as_of(), "y");
  EXPECT_EQ((*list)[0].source().size(), text.size());
  auto bad = parse("SELECT a FROM t AS OF SYSTEM TIME '-1s' WHERE b = = 1");
  EXPECT_EQ(bad.status().fields().position, 51);
  for (const char* refused :
       {"SELECT (SELECT 1 AS OF SYSTEM TIME '-1s')", "AS OF SYSTEM TIME '-1s'",
        "SELECT 1 AS OF SYSTEM TIME now()", "SELECT 1 AS OF SYSTEM TIME E'\\\\x'"})
    EXPECT_FALSE(parse(refused).ok()) << refused;
}

TEST(Parse, positions_count_the_characters_of_an_as_of_clause) {
  const std::string before = "SELECT 1 AS OF /* é */ SYSTEM TIME 'éé';";  // 40 characters
  EXPECT_EQ(parse(before + "SELECT = 1").status().fields().position, 48);
  EXPECT_EQ(parse(before + "PAUSE JOB x").status().fields().position, 51);
  auto list = parse(before + "SELECT a");
  ASSERT_TRUE(list.ok()) << list.status().to_string();
  const ParsedStatement& last = list->back();
  EXPECT_EQ(error_position(last.source(), static_cast<int32_t>(last.begin())), 41);
}

TEST(Normalize, literals_are_lifted_and_their_class_kept) {
  NormalizedText n;
  ASSERT_TRUE(normalize("  SELECT c1 FROM t WHERE a=5 AND b='it''s' AND c > 1.5e3 ; ", &n));
  EXPECT_EQ(n.key, "SELECT c1 FROM t WHERE a=\x01 AND b=\x04 AND c > \x03");
  ASSERT_EQ(n.literals.size(), 3u);
  EXPECT_EQ(n.literals[0].integer, 5);
  // What a sign gives another type stays.
  ASSERT_TRUE(
      normalize("SELECT 2147483647, 2147483648, 002147483649, 9223372036854775807, "
                "9223372036854775808, 9223372036854775809, 99999999999999999999999",
                &n));
  EXPECT_EQ(n.key, "SELECT \x01, 2147483648, \x02, \x02, 9223372036854775808, \x03, \x03");
  EXPECT_EQ(n.literals[2].integer, INT64_MAX);
}

TEST(Normalize, what_it_does_not_know_is_refused) {
  NormalizedText n;
  for (const char* text : {"SELECT 1 -- x", "SELECT /* x */ 1", "SELECT E'a'", "SELECT $$a$$",
                           "SELECT U&'a'", "SELECT 'a'\n'b'", "SELECT 1; SELECT 2", "SELECT 'a\\b'",
                           "SELECT 1a", "SELECT x'1f'", "SELECT 'open", "SELECT 1..2"})
    EXPECT_FALSE(normalize(text, &n)) << text;
}

// What pg_query's scanner takes for constants.
bool scanned_literals(const std::string& sql, std::vector<std::string>* out) {
  PgQueryScanResult raw = pg_query_scan(sql.c_str());
  bool ok = raw.error == nullptr;
  if (ok) {
    auto* result = pg_query__scan_result__unpack(nullptr, raw.pbuf.len,
                                                 reinterpret_cast<const uint8_t*>(raw.pbuf.data));
    for (size_t i = 0; i < result->n_tokens; ++i) {
      const auto& t = *result->tokens[i];
      const char* kind = t.token == PG_QUERY__TOKEN__ICONST   ? "i"
                         : t.token == PG_QUERY__TOKEN__FCONST ? "f"
                         : t.token == PG_QUERY__TOKEN__SCONST ? "s"
                                                              : nullptr;
      if (kind != nullptr)
        out->push_back(
            kind + sql.substr(static_cast<size_t>(t.start), static_cast<size_t>(t.end - t.start)));
    }
    pg_query__scan_result__free_unpacked(result, nullptr);
  }
  pg_query_free_scan_result(raw);
  return ok;
}

TEST(Normalize, lifts_exactly_what_the_scanner_takes_for_literals) {
  const char* pieces[] = {"SELECT",      " ",   "a",  "t.b",   "1",  "23",     "4.5",  ".5",
                          "6.",          "1e5", "1e", "'x'",   "''", "'a''b'", "E'q'", "$1",
                          "$q$",         "+",   "-",  "--",    "/*", "*/",     "(",    ")",
                          ",",           "=",   "<>", "\"n\"", "\"", "'",      "\n",   ";",
                          "99999999999", "_",   "x",  "B",     "&",  "U",      "..",   ".",
                          "\\",          "é",   ":",  "::",    "[",  "e",      "n"};
  uint64_t state = 12345;
  auto next = [&] {
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return state;
  };
  int lifted = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string sql;
    for (uint64_t n = 1 + next() % 12; n > 0; --n) {
      sql += pieces[next() % std::size(pieces)];
      if (next() % 2 == 0) sql += " ";
    }
    NormalizedText out;
    if (!normalize(sql, &out)) continue;
    std::vector<std::string> want, got;
    if (!scanned_literals(sql, &want)) continue;  // a text that can't be scanned has no plan
    for (const Literal& l : out.literals)
      got.push_back(std::string(l.kind == LiteralClass::kInteger  ? "i"
                                : l.kind == LiteralClass::kString ? "s"
                                                                  : "f") +
                    sql.substr(l.offset, l.size));
    ASSERT_EQ(got, want) << sql;
    ++lifted;
  }
  EXPECT_GT(lifted, 2'000);
}

TEST(Lift, what_shapes_a_statement_stays) {
  const std::string sql =
      "SELECT DISTINCT ON (1) a + 2, 'x'::varchar(3), interval '4' day, -5, - (-6) FROM t WHERE b "
      "= 7 GROUP BY 8, (9), a - 10 ORDER BY 11, a * 12 LIMIT 13 OFFSET 14";
  NormalizedText text;
  ASSERT_TRUE(normalize(sql, &text));
  auto lifted = lift_literals(sql, text);
  ASSERT_TRUE(lifted.ok()) << lifted.status().to_string();
  std::vector<std::string> got;
  for (uint32_t i : lifted->literals)
    got.push_back(sql.substr(text.literals[i].offset, text.literals[i].size));
  EXPECT_EQ(got, (std::vector<std::string>{"2", "'x'", "'4'", "5", "6", "7", "10", "12"}));
}

std::string repeated(std::string_view piece, size_t times) {
  std::string out;
  for (size_t i = 0; i < times; ++i) out += piece;
  return out;
}

TEST(Nesting, a_tree_beyond_the_bound_is_refused_whatever_its_shape) {
  for (auto [before, piece, after] : std::vector<std::array<const char*, 3>>{
           {"SELECT 1", "+1", ""},
           {"SELECT 1", " + 1::int", ""},
           {"SELECT ", "- ", "a"},
           {"SELECT ", "NOT ", "true"},
           {"SELECT 1, 1", " UNION ALL SELECT 1, 1", ""},
           {"SELECT * FROM t", " JOIN t USING (a, b)", ""},
           {"SELECT 'a'", " COLLATE \"C\"", ""},
           {"SELECT 1", " AT TIME ZONE 'x'", ""},
           {"SELECT 1", " ISNULL", ""},
           {"SELECT ", "t.or+", "1"},
           {"SELECT true", " BETWEEN false AND true IS TRUE", ""},
           {"CREATE TABLE t (a int DEFAULT 1", "+1", ")"}}) {
    EXPECT_TRUE(parse(before + repeated(piece, 1500) + after).ok()) << before << piece;
    // The second is too deep for the stack of a thread.
    for (const size_t times : {kTreeDepthMax, size_t{100'000}})
      EXPECT_EQ(parse(before + repeated(piece, times) + after).status().sqlstate(),
                sqlstate::kStatementTooComplex)
          << before << piece;
  }
}

// The grammar's stack rests on it.
TEST(Nesting, tokens_are_never_counted_short) {
  for (const char* sql :
       {"SELECT E'\\''+1, '\\'+1", "SELECT E''\n'\\''+1", "SELECT a$$+1+a$$", "SELECT 1*/*'*/2+1",
        "SELECT $a$'$a$+1, $1+$2", "SELECT U&'\\0061'+1 --'\n+1", "SELECT \"'\"+1+\"'\""})
    EXPECT_GE(count_tokens(sql), scan_tokens(sql).size()) << sql;
}

TEST(Length, operators_and_comments_in_a_row_are_bounded) {
  for (const std::string& row : {repeated("+-", 20000), repeated("/**/", 20000),
                                 repeated("/*", 20000) + repeated("*/", 20000)})
    EXPECT_EQ(check_length("SELECT 1" + row + "1").sqlstate(), sqlstate::kStatementTooComplex);
  for (const std::string& harmless :
       {"/*" + repeated("*", 90000) + "/", "--" + repeated("-", 90000) + "\n",
        repeated("/**/ ", 20000), ", '" + repeated("+-", 20000) + "'"})
    EXPECT_TRUE(parse("SELECT 1 " + harmless).ok()) << harmless.substr(0, 10);
}

TEST(Nesting, lists_are_as_deep_as_their_elements) {
  for (const std::string& flat :
       {"INSERT INTO t VALUES " + repeated("(1 + 2, f('x'), NULL), ", 5000) + "(1, 2, 3)",
        "SELECT 1 WHERE a = 1" + repeated(" AND b < 3 OR c IS NULL", 5000),
        "SELECT a IN (" + repeated("-1, ", 5000) + "1)",
        "SELECT CASE" + repeated(" WHEN a = 1 THEN 2", 5000) + " END",
        repeated("SELECT 1 + 1; ", 5000)}) {
    EXPECT_TRUE(parse(flat).ok()) << flat.substr(0, 50);
  }
}

}  // namespace
}  // namespace quorate::sql
