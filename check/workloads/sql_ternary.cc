#include "check/workloads/sql_ternary.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

// Replaces each capital letter after a # by a random text of its kind.
std::string expand_ternary(std::string_view text, Random* random, int depth = 0) {
  static const std::map<char, std::vector<std::string_view>> kChoices = {
      {'N', {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"}},
      {'V', {"#N", "#N", "#N", "NULL::int"}},
      {'T', {"ternary0", "ternary1"}},
      {'C', {"id", "a", "b"}},
      {'X', {"x.#C", "y.#C"}},
      {'O', {"=", "=", "<", ">=", "<>"}},
      {'J', {"JOIN", "JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"}},
      {'A',
       {"#X #O #V", "#X #O #X", "#X IS NULL", "#X IN (#V, #V)", "x.s LIKE '#N%'",
        "#X IN (SELECT #C FROM #T WHERE #C #O #N)",
        "#X NOT IN (SELECT #C FROM #T z WHERE z.#C #O #X)",
        "EXISTS (SELECT FROM #T z WHERE z.#C = #X)",
        "#X #O (SELECT max(#C) FROM #T z WHERE z.#C = #X)"}},
      {'P', {"#A", "#A", "#A", "(#P OR #P)", "(#P AND #P)", "NOT (#P)"}},
      {'W',
       {"UPDATE #T SET a = #V, s = #V || 'x' WHERE id = #N", "UPDATE #T SET b = #V WHERE id = #N",
        "INSERT INTO #T VALUES (#N, #V, #V, #V) ON CONFLICT DO NOTHING",
        "DELETE FROM #T WHERE id = #N AND a < #N", "ANALYZE #T"}},
      {'S',
       {"(SELECT * FROM #T ORDER BY id LIMIT 5)",
        "(SELECT max(id) AS id, a, min(b) AS b FROM #T GROUP BY a)",
        "(SELECT id, a, b FROM #T UNION SELECT b, id, a FROM #T)",
        "(SELECT rank() OVER (PARTITION BY a ORDER BY id) AS id, a, b FROM #T)"}},
      {'B', {"on", "off"}},
  };
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '#') {
      out += text[i];
      continue;
    }
    const auto& choices = kChoices.at(text[++i]);
    const size_t pick = text[i] == 'P' && depth > 1 ? 0 : random->below(choices.size());
    out += expand_ternary(choices[pick], random, depth + 1);
  }
  return out;
}

// The pairs of rows that the three parts give more or less often than the whole.
std::string ternary_query(Random* random) {
  const std::string from = expand_ternary("FROM #T x #J #T y ON x.#C = y.#C", random);
  const std::string condition = expand_ternary("#P", random);
  return fmt::format(
      "SELECT i, j FROM (SELECT x.id, y.id, -1 {0} {2} {0} WHERE {1} {2} {0} WHERE NOT ({1}) "
      "{2} {0} WHERE ({1}) IS NULL) parts (i, j, n) GROUP BY i, j HAVING sum(n) <> 0",
      from, condition, "UNION ALL SELECT x.id, y.id, 1");
}

// The groups that differ when OFFSET keeps filter and aggregates from the leaseholder.
std::string pushdown_query(Random* random) {
  const std::string table = expand_ternary("#T", random);
  return fmt::format(
      "SELECT k FROM ({0} {1} {2} UNION ALL {0} (TABLE {1} OFFSET 0) t {2}) two (k, n, s, m) "
      "GROUP BY k, n, s, m HAVING count(*) <> 2",
      "SELECT b, count(*), sum(a), max(a) FROM", table,
      expand_ternary("WHERE b #O #N GROUP BY b", random));
}

// Gives a row if WHERE counts other rows than FILTER does. The planner may move the condition of the
// first query into the sub-query, and drop its join. It can do neither in the second.
std::string rewrite_query(Random* random) {
  const std::string from = expand_ternary("FROM #S x LEFT JOIN #T y ON y.#C = x.#C", random);
  return fmt::format(
      "SELECT 1 WHERE (SELECT count(*) {0} WHERE {1}) <> "
      "(SELECT count(coalesce(y.id, 0)) FILTER (WHERE {1}) {0})",
      from, expand_ternary("x.#C #O #N", random));
}

}  // namespace

std::vector<std::string> SqlTernary::tables() const {
  std::vector<std::string> out;
  for (const std::string& t : table_names()) {
    out.push_back("CREATE TABLE " + t + " (id int PRIMARY KEY, a int, b int, s text)");
    out.push_back(fmt::format("CREATE INDEX {0}_a ON {0} (a)", t));
    out.push_back(fmt::format("CREATE INDEX {0}_s ON {0} (s DESC)", t));
    out.push_back("INSERT INTO " + t +
                  " SELECT i, nullif(i % 5, 0), nullif(i % 4, 1), i FROM generate_series(0, 11) i "
                  "ON CONFLICT DO NOTHING");
  }
  return out;
}

std::vector<std::string> SqlTernary::splits() const {
  return {"ALTER TABLE ternary0 SPLIT AT VALUES (5)"};
}

Task<void> SqlTernary::step(SqlClient* client, Random* random) {
  const bool writes = random->chance(0.7);
  std::vector<std::string> texts;
  texts.push_back(expand_ternary(writes ? "#W" : "SET LOCAL enable_seqscan = #B", random));
  texts.push_back(writes ? expand_ternary("#W", random) : ternary_query(random));
  if (writes && random->chance(0.3))
    texts.push_back(random->chance(0.5) ? pushdown_query(random) : rewrite_query(random));
  Statements script(texts);
  const std::string begin = begin_view(!writes);
  const Status done = co_await transact(client, random, &script, begin);
  if (done.ok() && !script.answers.back().rows.empty())
    find("the parts are not the whole: " + texts[0] + "; " + texts.back(), script.trail);
}

// Also shows that the queries are valid: a step takes any error for a fault.
Task<Result<std::string>> SqlTernary::judge(SqlClient* client) {
  Random random(1);
  for (int i = 0; i < 5; ++i) {
    const std::string query = i == 0   ? pushdown_query(&random)
                              : i == 1 ? rewrite_query(&random)
                                       : ternary_query(&random);
    CO_ASSIGN_OR_RETURN(const SqlAnswer answer, co_await insist(client, query));
    if (!answer.rows.empty()) co_return "the parts are not the whole: " + query;
  }
  co_return std::string();
}

}  // namespace quorate::check
