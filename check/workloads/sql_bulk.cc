#include "check/workloads/sql_bulk.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr const char* kBinsTotal = "SELECT sum(amount) FROM bins";
constexpr int kBulkIndexesMax = 5;

// More rows than a batch, and than top-N keeps before it drops any.
constexpr const char* kBulkNumbers = "generate_series(1, 1300) i";

std::vector<std::string> twin_sorts(Random* random) {
  static constexpr const char* kForms[] = {"",       "::float8 / 3",  " * 0.25",
                                           "::text", "::text::bytea", " > 0"};
  std::string ranked, compared;
  for (int n = 0; n < 2; ++n) {
    const uint64_t values = 2 + random->below(40);
    std::string key = fmt::format("nullif(i * 7919 % {} - 3, 1){}", values,
                                  kForms[random->below(std::size(kForms))]);
    if (random->chance(0.3))
      key = fmt::format("'{}' || ({})", std::string(random->below(40), 'x'), key);
    const char* direction = random->chance(0.5) ? "DESC" : "ASC";
    ranked += fmt::format("{} {}, ", key, direction);
    compared += fmt::format("ARRAY[{}] {}, ", key, direction);
  }
  const std::string limit = random->chance(0.6) ? std::to_string(random->below(20)) : "ALL";
  const auto query = [&](const std::string& keys) {
    return fmt::format(
        "SELECT md5(array_agg(i)::text) FROM (SELECT i FROM {} ORDER BY {}i DESC LIMIT {}) s",
        kBulkNumbers, keys, limit);
  };
  return {query(ranked), query(compared)};
}

// The leaseholder drops rows by a plain column, and not by an array.
std::vector<std::string> twin_tops(Random* random) {
  const char* column = random->chance(0.7) ? "kind" : "amount";
  const char* direction = random->chance(0.5) ? "DESC" : "ASC";
  const uint64_t limit = 1 + random->below(3);
  const auto query = [&](const std::string& key) {
    return fmt::format("SELECT * FROM bins ORDER BY {} {}, id DESC LIMIT {}", key, direction,
                       limit);
  };
  return {query(column), query(fmt::format("ARRAY[{}]", column))};
}

std::vector<std::string> twin_joins(Random* random) {
  static constexpr const char* kJoins[] = {"INNER", "LEFT", "FULL"};
  const char* join = kJoins[random->below(std::size(kJoins))];
  const uint64_t values = 2 + random->below(60);
  const auto query = [&](const char* cast) {
    return fmt::format(
        "SELECT min(k), count(*), sum(i), sum(amount) FROM (SELECT i, nullif(i % {0}, 1) AS k "
        "FROM {1} OFFSET 0) s {2} JOIN bins ON k{3} = shelf{3} GROUP BY k{3} ORDER BY 1",
        values, kBulkNumbers, join, cast);
  };
  return {query(""), query("::text")};
}

// Between the even and the odd rows, of which the condition must choose as many.
std::string move_amounts(uint64_t by, const std::string& condition) {
  return fmt::format(
      "UPDATE bins SET amount = amount + (id % 2 * 2 - 1) * {0}, shelf = (shelf + {0}) % 50 WHERE "
      "{1}",
      by, condition);
}

}  // namespace

SqlBulk::SqlBulk(Random random) : SqlWorkload(random), pairs_(8 + random.below(24)) {}

std::vector<std::string> SqlBulk::tables() const {
  return {"CREATE TABLE bins (id int PRIMARY KEY, shelf int, amount int, kind int)",
          "CREATE INDEX ON bins (shelf)",
          fmt::format(
              "INSERT INTO bins SELECT i, i, 0, nullif(i * 7 % 5, 1) FROM generate_series(0, {}) i",
              2 * pairs_ - 1)};
}

// A scan's batch ends with its range.
std::vector<std::string> SqlBulk::splits() const {
  return {"ALTER TABLE bins SPLIT AT VALUES (1)"};
}

std::string SqlBulk::draw_write(Random* random) const {
  const uint64_t first = random->below(pairs_),
                 last = std::min(first + random->below(4), pairs_ - 1);
  const uint64_t from = 2 * first, to = 2 * last + 1, by = 1 + random->below(9);
  switch (random->below(5)) {
    case 0:  // empty bins come and go
      return fmt::format(
          "INSERT INTO bins SELECT 100 + i, i, 0 FROM generate_series({}, {}) i ON CONFLICT DO "
          "NOTHING",
          from, to);
    case 1:
      return fmt::format("DELETE FROM bins WHERE id BETWEEN {} AND {}", 100 + from, 100 + to);
    case 2:
      return fmt::format(
          "INSERT INTO bins SELECT i, i, (i % 2 * 2 - 1) * {} FROM generate_series({}, {}) i "
          "ON CONFLICT (id) DO UPDATE SET amount = bins.amount + excluded.amount",
          by, from, to);
    default:
      return move_amounts(by, fmt::format("id BETWEEN {} AND {}", from, to));
  }
}

std::vector<std::string> SqlBulk::draw_twins(Random* random) const {
  if (random->chance(0.1)) return random->chance(0.6) ? twin_sorts(random) : twin_joins(random);
  if (random->chance(0.2)) return twin_tops(random);
  if (random->chance(0.3)) return {kBinsTotal, "SELECT 0"};
  const std::string query = fmt::format(
      "SELECT * FROM bins WHERE id BETWEEN {0} AND {0} + 5 ORDER BY id", random->below(2 * pairs_));
  return {query, "SELECT pg_sleep(0.1)",
          query + (random->chance(0.5) ? " FOR UPDATE" : " FOR SHARE")};
}

Task<void> SqlBulk::step(SqlClient* client, Random* random) {
  static constexpr const char* kLevels[] = {"SERIALIZABLE", "REPEATABLE READ", "SERIALIZABLE",
                                            "READ COMMITTED"};
  if (indexes_ < kBulkIndexesMax && random->chance(0.03)) {
    // No update makes up for a lost entry of an index on `id`.
    std::string text =
        fmt::format("CREATE INDEX ON bins (({} % 7))", ++indexes_ % 3 == 0 ? "amount" : "id");
    (void)co_await once(client, std::move(text));
    co_return;
  }
  const bool writes = random->chance(0.6);
  std::vector<std::string> texts;
  if (!writes) texts = draw_twins(random);
  // Rows in runs, then a few in the buffer, then all of them again.
  if (writes && random->chance(0.15))
    for (const char* rows : {"id < 100", "id IN (2, 3)", "id < 100"})
      texts.push_back(move_amounts(1, rows));
  for (uint64_t n = texts.empty() ? 1 + random->below(2) : 0; n > 0; --n) {
    const bool undone = random->chance(0.15);
    if (undone) texts.emplace_back("SAVEPOINT s");
    texts.push_back(draw_write(random));
    if (undone) texts.emplace_back("ROLLBACK TO s");
  }
  Statements script(texts);
  std::string begin =
      std::string("BEGIN ISOLATION LEVEL ") + kLevels[random->below(writes ? 4 : 2)];
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && !writes && script.answers[0].rows != script.answers.back().rows)
    find(fmt::format("these differ: {}; {}", texts[0], texts.back()), script.trail);
}

Task<Result<std::string>> SqlBulk::judge(SqlClient* client) {
  std::string text = kBinsTotal;
  const Result<SqlAnswer> read = co_await insist(client, std::move(text));
  if (!read.ok()) co_return read.status();
  const int64_t total = sql_int(read->rows.at(0).at(0));
  if (total == 0) co_return std::string();
  co_return fmt::format("the amounts add up to {}", total);
}

}  // namespace quorate::check
