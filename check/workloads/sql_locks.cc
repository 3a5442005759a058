#include "check/workloads/sql_locks.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr char kUsesWithoutTag[] =
    "SELECT format('tag %s is used and missing', tag) FROM uses WHERE tag NOT IN (SELECT id FROM "
    "tags)";

std::string touch_dial(Random& random, uint64_t id) {
  const std::string texts[] = {
      fmt::format("UPDATE dials SET n = -1 WHERE id = {}", id),
      fmt::format("DELETE FROM dials WHERE id = {}", id),
      fmt::format("SELECT FROM dials WHERE id >= {} FOR UPDATE SKIP LOCKED", id),
      fmt::format("INSERT INTO draws VALUES ({}, -1)", id),
      fmt::format("SELECT pg_advisory_xact_lock(7003, {})", id)};
  return texts[random.below(std::size(texts))];
}

}  // namespace

SqlLocks::SqlLocks(Random random)
    : SqlWorkload(random), rows_(2 + random.below(5)), tags_by_primary_key_(random.chance(0.5)) {}

std::vector<std::string> SqlLocks::tables() const {
  return {
      "CREATE TABLE dials (id int PRIMARY KEY, n int NOT NULL)",
      "CREATE TABLE draws (dial int NOT NULL REFERENCES dials ON DELETE CASCADE, n int NOT NULL)",
      fmt::format("CREATE TABLE tags (id int {}, n int)",
                  tags_by_primary_key_ ? "PRIMARY KEY" : "UNIQUE"),
      "CREATE TABLE uses (tag int NOT NULL)",
      fmt::format("INSERT INTO dials SELECT i, 0 FROM generate_series(0, {}) i", rows_ - 1)};
}

std::vector<std::string> SqlLocks::draw_number(Random& random) const {
  const uint64_t id = random.below(rows_);
  std::vector<std::string> texts;
  const auto add_undone = [&] {
    texts.push_back("SAVEPOINT s; " +
                    touch_dial(random, random.chance(0.8) ? id : random.below(rows_)));
    texts.emplace_back(random.chance(0.5) ? "ROLLBACK TO s" : "ROLLBACK TO s; RELEASE s");
  };
  if (random.chance(0.3)) add_undone();
  texts.push_back(
      fmt::format("SELECT set_config('dial.n', n::text, true) FROM (SELECT n FROM dials WHERE id = "
                  "{} FOR {}) d",
                  id, random.chance(0.5) ? "UPDATE" : "NO KEY UPDATE"));
  do add_undone();
  while (random.chance(0.3));
  texts.push_back(
      fmt::format("UPDATE dials SET n = current_setting('dial.n')::int + 1 WHERE id = {0}; "
                  "INSERT INTO draws SELECT * FROM dials WHERE id = {0}",
                  id));
  return texts;
}

Task<void> SqlLocks::use_tag(SqlClient* client, Random* random) {
  const uint64_t id = random->below(rows_), kind = random->below(8);
  std::vector<std::string> texts;
  if (kind < 3) {
    texts.push_back(fmt::format("INSERT INTO tags VALUES ({}, 0) ON CONFLICT DO NOTHING", id));
    texts.push_back(fmt::format("INSERT INTO uses VALUES ({})", id));
  } else if (kind < 5) {
    texts.push_back(
        fmt::format("DELETE FROM tags WHERE id = {0}; DELETE FROM uses WHERE tag = {0}", id));
  } else {
    texts.push_back(kind == 5 ? fmt::format("UPDATE tags SET n = n + 1 WHERE id = {}", id)
                              : kUsesWithoutTag);
  }
  Statements script(texts);
  std::string begin = "BEGIN ISOLATION LEVEL SERIALIZABLE";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && !script.answers[0].rows.empty())
    find(script.answers[0].rows[0].at(0).value_or(""), script.trail);
}

Task<void> SqlLocks::step(SqlClient* client, Random* random) {
  if (random->chance(0.6)) {
    co_await use_tag(client, random);
    co_return;
  }
  Statements script(draw_number(*random));
  std::string begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
  if (random->chance(0.3))
    begin = random->chance(0.5) ? "BEGIN" : "BEGIN ISOLATION LEVEL REPEATABLE READ";
  (void)co_await transact(client, random, &script, std::move(begin));
}

Task<Result<std::string>> SqlLocks::judge(SqlClient* client) {
  std::vector<std::string> texts{
      "SELECT format('dial %s stands at %s after %s draws', id, n, drawn) FROM dials, "
      "LATERAL (SELECT count(*) AS drawn FROM draws WHERE dial = id) d WHERE n <> drawn",
      kUsesWithoutTag};
  CO_ASSIGN_OR_RETURN(const std::vector<SqlAnswer> found, co_await insist_all(client, texts));
  for (const SqlAnswer& wrong : found)
    if (!wrong.rows.empty()) co_return wrong.rows[0].at(0).value_or("");
  co_return co_await close_cycle("SELECT FROM dials WHERE id = 0 FOR UPDATE",
                                 "SELECT pg_advisory_xact_lock(7004)");
}

}  // namespace quorate::check
