// Random queries over small tables full of nulls: joins of all kinds, and sub-queries with EXISTS,
// IN, ANY, ALL and aggregates, several levels deep. Each is answered twice: over tables with
// indexes by whatever the planner finds, and over the same rows without indexes by nested loops,
// with each sub-query run for each row.
//
//   QUORATE_QUERIES=10000 QUORATE_SEED=5 sql_test --gtest_filter='RandomJoins.*'
//   QUORATE_SCRIPT=FILE    keeps statements and answers as a script (FILE ends in .txt), so that
//                          tests/sqllogic/freeze.py can put PostgreSQL's answers in their place
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "runtime/random.h"
#include "sql/testing/client_session.h"

namespace quorate::sql {
namespace {

class QueryMaker {
 public:
  explicit QueryMaker(runtime::Random& random) : random_(random) {}

  // Table names begin with '@'.
  std::string query() {
    names_ = 0;
    scopes_.clear();
    scopes_.emplace_back();
    const std::string from = from_clause(2);
    const std::string where = one_in(6) ? "" : " WHERE " + condition(2);
    std::string out;
    size_t columns = random_.between(1, 3);
    if (one_in(5)) {
      const std::string key = own_column();
      out = "SELECT " + key + ", count(*), " + aggregate() + from + where + " GROUP BY " + key;
      if (one_in(3)) out += " HAVING " + aggregate() + " > " + constant();
      columns = 3;
    } else {
      out = one_in(6) ? "SELECT DISTINCT " : "SELECT ";
      for (size_t i = 0; i < columns; ++i) {
        out += i > 0 ? ", " : "";
        out += one_in(6)   ? scalar_query(1)
               : one_in(8) ? "EXISTS (" + sub_query("1", 1) + ")"
               : one_in(8) ? value() + " IN (" + sub_query("", 1) + ")"
                           : value();
      }
      out += from + where;
    }
    if (one_in(3)) {
      out += " ORDER BY ";
      for (size_t i = 1; i <= columns; ++i) out += (i > 1 ? ", " : "") + std::to_string(i);
      if (one_in(2)) out += " LIMIT " + std::to_string(random_.between(1, 5));
    }
    return out;
  }

 private:
  bool one_in(int n) { return random_.below(n) == 0; }
  template <size_t N>
  std::string any(const char* const (&choices)[N]) {
    return choices[random_.below(N)];
  }
  std::string constant() { return std::to_string(random_.between(0, 4)); }

  // Of this query, or now and then of one around it.
  std::string column() {
    size_t level = scopes_.size() - 1;
    while (level > 0 && (scopes_[level].empty() || one_in(3))) --level;
    const auto& names = scopes_[level];
    if (names.empty()) return constant();
    return names[random_.below(names.size())] + (one_in(2) ? ".a" : ".b");
  }
  // An aggregate over a column from further out would be the outer query's.
  std::string own_column() {
    const auto& names = scopes_.back();
    return names[random_.below(names.size())] + (one_in(2) ? ".a" : ".b");
  }
  std::string value() {
    switch (random_.below(12)) {
      case 0:
        return constant();
      case 1:
        return column() + " + 1";
      case 2:
        return "coalesce(" + column() + ", " + constant() + ")";
      default:
        return column();
    }
  }
  std::string aggregate() {
    static constexpr const char* kCalls[] = {"max(", "min(", "sum(", "count(", "count(DISTINCT "};
    return any(kCalls) + own_column() + ")";
  }

  std::string comparison() {
    static constexpr const char* kOperators[] = {" = ", " = ", " = ", " <> ", " < ", " >= "};
    return value() + any(kOperators) + value();
  }

  std::string condition(int depth) {
    static constexpr const char* kAnyAll[] = {" = ANY (", " <> ALL (", " < ANY (", " >= ALL (",
                                              " <> ANY ("};
    const std::string negated = one_in(2) ? "NOT " : "";
    switch (random_.below(depth > 0 ? 16 : 7)) {
      case 0:
      case 1:
      case 2:
      case 3:
        return comparison();
      case 4:
        return column() + (one_in(2) ? " IS NULL" : " IS NOT NULL");
      case 5:
        return "(" + condition(depth) + " OR " + condition(depth) + ")";
      case 6:
        return condition(depth) + " AND " + condition(depth);
      case 7:
        return "NOT (" + condition(depth - 1) + ")";
      case 8:
      case 9:
      case 10:
        return negated + "EXISTS (" + sub_query("1", depth - 1) + ")";
      case 11:
      case 12:
        return value() + " " + negated + "IN (" + sub_query("", depth - 1) + ")";
      case 13:
        return "(" + value() + ", " + value() + ") " + negated + "IN (" +
               sub_query("2", depth - 1) + ")";
      case 14:
        return value() + any(kAnyAll) + sub_query("", depth - 1) + ")";
      default:
        return value() + (one_in(2) ? " = " : " >= ") + scalar_query(depth - 1);
    }
  }

  // `targets`: "1" for EXISTS, "2" for two values, else one.
  std::string sub_query(const std::string& targets, int depth) {
    scopes_.emplace_back();
    const std::string from = from_clause(depth);
    std::string list = targets == "1" ? "1" : targets == "2" ? value() + ", " + value() : value();
    std::string out = (one_in(8) ? "SELECT DISTINCT " : "SELECT ") + list + from;
    if (!one_in(5)) out += " WHERE " + condition(depth);
    if (targets == "1" && one_in(6)) out += " LIMIT 1";
    scopes_.pop_back();
    return out;
  }

  std::string scalar_query(int depth) {
    scopes_.emplace_back();
    const std::string from = from_clause(depth);
    std::string call = aggregate();
    if (one_in(4)) call = "coalesce(" + call + ", " + constant() + ")";
    std::string out = "(SELECT " + call + from;
    if (!one_in(5)) out += " WHERE " + condition(depth);
    scopes_.pop_back();
    return out + ")";
  }

  std::string from_clause(int depth) {
    std::string out = " FROM " + item(depth, false);
    for (int joins = random_.between(0, 2); joins > 0; --joins) {
      static constexpr const char* kJoins[] = {" JOIN ", " LEFT JOIN ", " LEFT JOIN ",
                                               " RIGHT JOIN ", " FULL JOIN "};
      const std::string join = one_in(4) ? ", " : any(kJoins);
      out += join + item(depth, join == ", " || join == " LEFT JOIN ");
      if (join == ", ") break;  // ON can't see what stands before a comma
      // PostgreSQL hashes or merges full joins: it wants an equality there.
      const auto& names = scopes_.back();
      const std::string pair = names[names.size() - 2] + (one_in(2) ? ".a" : ".b") + " = " +
                               names.back() + (one_in(2) ? ".a" : ".b");
      if (join == " FULL JOIN " || one_in(2))
        out += " ON " + pair;
      else
        out += " ON " + pair + " AND " + condition(depth > 0 ? 1 : 0);
    }
    return out;
  }

  // A table or a sub-query with the columns a and b.
  std::string item(int depth, bool lateral) {
    std::string name = "t";
    name += std::to_string(++names_);
    std::string out;
    if (depth == 0 || !one_in(4)) {
      out = "@" + std::to_string(random_.below(4));
    } else {
      lateral = lateral && one_in(2);
      std::vector<std::vector<std::string>> around;
      if (!lateral) {  // it sees what is around the query, not what stands beside it
        around.emplace_back();
        std::swap(around.back(), scopes_.back());
      }
      scopes_.emplace_back();
      const std::string from = from_clause(depth - 1);
      switch (random_.below(6)) {
        case 0:
          out = "(SELECT " + own_column() + " AS a, " + aggregate() + "::int AS b" + from +
                " GROUP BY 1)";
          break;
        case 1:
          out = "(SELECT DISTINCT " + value() + " AS a, " + value() + " AS b" + from + ")";
          break;
        case 2:
          out = "(SELECT " + value() + " AS a, " + value() + " AS b" + from +
                " UNION ALL VALUES (" + value() + ", " + constant() + "))";
          break;
        case 3:
          scopes_.back().clear();
          out = "(VALUES (" + value() + ", " + value() + "))";
          break;
        default:
          out = "(SELECT " + value() + " AS a, " + value() + " AS b" + from + " WHERE " +
                condition(depth - 1) + ")";
      }
      scopes_.pop_back();
      if (!lateral) std::swap(around.back(), scopes_.back());
      if (lateral) out = "LATERAL " + out;
      name += "(a, b)";
    }
    out += " " + name;
    scopes_.back().push_back(name.substr(0, name.find('(')));
    return out;
  }

  runtime::Random& random_;
  std::vector<std::vector<std::string>> scopes_;  // names of relations, by query
  int names_ = 0;
};

std::string with_prefix(std::string text, char prefix) {
  std::replace(text.begin(), text.end(), '@', prefix);
  return text;
}

std::vector<std::string> make_tables(runtime::Random& random) {
  // A lookup join needs a whole key among the columns that queries use.
  const bool keyed = random.chance(0.5);
  std::vector<std::string> out = {
      "CREATE TABLE r0 (id int PRIMARY KEY, a int, b int)",
      "CREATE TABLE r1 (a int NOT NULL, b int)",
      keyed ? "CREATE TABLE r2 (a int, b int PRIMARY KEY)"
            : "CREATE TABLE r2 (a int, b int NOT NULL)",
      "CREATE TABLE r3 (id int, a int, b int NOT NULL, PRIMARY KEY (b, id))",
      "CREATE INDEX r1_a ON r1 (a)",
      "CREATE INDEX r0_b ON r0 (b, a)",
  };
  for (int t = 0; t < 4; ++t) {
    const std::string number = std::to_string(t);
    out.push_back("CREATE TABLE p" + number + " (id int, a int, b int)");
    for (int64_t row = 0, rows = random.between(0, 9); row < rows; ++row) {
      const auto value = [&](bool not_null) {
        return !not_null && random.chance(0.25) ? "NULL" : std::to_string(random.between(0, 4));
      };
      const std::string id = std::to_string(row), a = value(t == 1);
      const std::string b = t == 2 && keyed ? id : value(t >= 2);
      const bool with_id = t == 0 || t == 3;
      out.push_back("INSERT INTO r" + number +
                    (with_id ? " (id, a, b) VALUES (" + id + ", " : " (a, b) VALUES (") + a + ", " +
                    b + ")");
      out.push_back("INSERT INTO p" + number + " VALUES (" + id + ", " + a + ", " + b + ")");
    }
  }
  return out;
}

uint64_t from_environment(const char* name, uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
}

TEST(RandomJoins, answer_as_nested_loops_do) {
  const uint64_t queries = from_environment("QUORATE_QUERIES", 1500);
  const uint64_t seed = from_environment("QUORATE_SEED", 1);
  const char* path = std::getenv("QUORATE_SCRIPT");
  std::ofstream script;
  if (path != nullptr) script.open(path);
  const auto keep = [&](const std::string& sql, const std::string& answer) {
    if (script.is_open()) script << sql << "\n----\n" << answer << "\n";
  };
  runtime::Random random(seed);
  std::map<std::string, size_t> seen;  // kinds of joins in plans
  size_t refused = 0, with_rows = 0;
  for (uint64_t done = 0; done < queries;) {
    SessionNode node;
    ClientSession session(node), plain(node);
    plain.set_up("SET enable_hashjoin = off; SET quorate.disabled_rules = 'all'");
    // The planner is told all sorts of sizes, so that it takes all sorts of ways.
    for (const char* table : {"r0", "r1", "r2", "r3"})
      node.server.rows[table] = random.chance(0.5) ? 1000 : 1'000'000;
    for (int t = 0; t < 4 && done > 0; ++t) {
      for (const char* prefix : {"r", "p"})
        keep("DROP TABLE " + (prefix + std::to_string(t)), "DROP TABLE\n");
    }
    for (const std::string& sql : make_tables(random)) {
      const std::string answer = session.query(sql);
      ASSERT_EQ(answer.find("ERROR"), std::string::npos) << sql << "\n" << answer;
      keep(sql, answer);
    }
    QueryMaker maker(random);
    for (int i = 0; i < 100 && done < queries; ++i, ++done) {
      const std::string drawn = maker.query();
      const std::string sql = with_prefix(drawn, 'r');
      const bool sorted = sql.find("ORDER BY") == std::string::npos;
      const std::string answer = session.run(sql).full_text(sorted);
      const std::string expected = plain.run(with_prefix(drawn, 'p')).full_text(sorted);
      keep(sql, answer);
      if (answer.starts_with("ERROR 0A000") || expected.starts_with("ERROR 0A000")) {
        ++refused;
        continue;
      }
      EXPECT_EQ(answer, expected) << "seed " << seed << ": " << sql << "\n" << session.explain(sql);
      if (testing::Test::HasFailure() && from_environment("QUORATE_ALL", 0) == 0) return;
      if (answer.starts_with("ERROR")) continue;
      with_rows += std::count(answer.begin(), answer.end(), '\n') > 2;
      const Answer plan = session.run("EXPLAIN " + sql);
      ASSERT_TRUE(plan.status.ok());
      for (const std::string& line : plan.rows) {
        const size_t at = line.find(" Join");
        if (at == std::string::npos) continue;
        const size_t begin = line.find_first_not_of(" ->");
        if (begin < at) ++seen[line.substr(begin, at + 5 - begin)];
      }
    }
  }
  EXPECT_LT(refused, queries / 10 + 5);
  EXPECT_GT(with_rows, queries / 3);
  if (queries < 1000) return;
  for (const char* kind : {"Hash Semi Join", "Hash Anti Join", "Hash Left Join", "Hash Full Join",
                           "Lookup Join", "Nested Loop Semi Join", "Nested Loop Anti Join"})
    EXPECT_GT(seen[kind], 0u) << kind;
}

}  // namespace
}  // namespace quorate::sql
