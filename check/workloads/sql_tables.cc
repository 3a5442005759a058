#include "check/workloads/sql_tables.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr char kBeginCommitted[] = "BEGIN ISOLATION LEVEL READ COMMITTED";

std::string short_sleep(Random& random) {
  return fmt::format("SELECT pg_sleep({} / 1000.0)", random.chance(0.1) ? 400 : random.below(40));
}

}  // namespace

SqlTables::SqlTables(Random random)
    : SqlWorkload(random), change_chance_(0.1 * static_cast<double>(1 + random.below(5))) {}

std::vector<std::string> SqlTables::tables() const {
  return {"CREATE TABLE tickets (n int NOT NULL)", "CREATE TABLE visits (n int NOT NULL)",
          "CREATE TABLE gates (id int PRIMARY KEY)", "INSERT INTO gates VALUES (0)",
          "CREATE TYPE label AS ENUM ()"};
}

Task<void> SqlTables::step(SqlClient* client, Random* random) {
  if (random->chance(change_chance_)) {
    co_await change_schema(client, random);
  } else if (random->chance(0.3)) {
    co_await draw_ticket(client, random);
  } else if (random->chance(0.3)) {
    co_await count_twice(client, random);
  } else {
    std::vector<std::string> texts{"INSERT INTO visits VALUES (0)", short_sleep(*random)};
    if (random->chance(0.3)) texts.emplace_back("SELECT count(*) FROM tickets");
    Statements script(std::move(texts));
    std::string begin = kBeginCommitted;
    (void)co_await transact(client, random, &script, std::move(begin));
  }
}

Task<void> SqlTables::draw_ticket(SqlClient* client, Random* random) {
  static constexpr const char* kModes[] = {"SHARE UPDATE EXCLUSIVE", "SHARE ROW EXCLUSIVE",
                                           "EXCLUSIVE", "ACCESS EXCLUSIVE"};
  std::vector<std::string> texts{
      fmt::format("LOCK TABLE tickets IN {} MODE", kModes[random->below(std::size(kModes))])};
  if (random->chance(0.3))
    texts.emplace_back("SAVEPOINT s; LOCK TABLE tickets, visits; ROLLBACK TO s");
  texts.emplace_back("INSERT INTO tickets SELECT coalesce(max(n), 0) + 1 FROM tickets");
  texts.push_back(short_sleep(*random));
  Statements script(std::move(texts));
  std::string begin =
      random->chance(0.5) ? kBeginCommitted : "BEGIN ISOLATION LEVEL REPEATABLE READ";
  (void)co_await transact(client, random, &script, std::move(begin));
}

Task<void> SqlTables::count_twice(SqlClient* client, Random* random) {
  const std::string count = "SELECT count(*) FROM visits";
  std::vector<std::string> texts{"LOCK TABLE visits IN SHARE MODE", count, short_sleep(*random),
                                 count};
  Statements script(std::move(texts));
  std::string begin = kBeginCommitted;
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && script.answers[1].rows != script.answers[3].rows)
    find("a table has changed under LOCK TABLE IN SHARE MODE", script.trail);
}

// Neighbours in time use the same names. Many fail, since their like is there already or is not.
Task<void> SqlTables::change_schema(SqlClient* client, Random* random) {
  const uint64_t number = ++changes_, shared = number / 6, kind = random->below(6);
  const std::string label = fmt::format("l{}", number);
  const std::string changes[] = {
      fmt::format("ALTER TYPE label ADD VALUE '{}'", label),
      fmt::format("CREATE TABLE once_{} (n int)", shared),
      fmt::format("CREATE TYPE kind_{} AS ENUM ('a')", shared / 2),
      fmt::format("CREATE TABLE user_{} (k kind_{})", number, shared / 2),
      fmt::format("DROP TYPE kind_{}", shared / 2),
      "CREATE TEMPORARY TABLE scratch ON COMMIT DROP AS SELECT count(*) FROM visits"};
  std::vector<std::string> texts{changes[kind], short_sleep(*random)};
  Statements script(std::move(texts));
  std::string begin = random->chance(0.5) ? kBeginCommitted : "BEGIN";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && kind == 0) labels_.insert(label);
  if (done.ok() && kind == 1 && ++creations_[shared] > 1)
    find(fmt::format("table once_{} was created twice", shared), script.trail);
}

Task<Result<std::string>> SqlTables::judge(SqlClient* client) {
  std::vector<std::string> texts{
      "SELECT format('ticket %s was drawn twice', n) FROM tickets GROUP BY n HAVING count(*) > 1",
      "SELECT format('%s has a type that is gone', attrelid::regclass) FROM pg_attribute "
      "WHERE attname = 'k' AND atttypid NOT IN (SELECT oid FROM pg_type)",
      "SELECT enumlabel FROM pg_enum"};
  CO_ASSIGN_OR_RETURN(const std::vector<SqlAnswer> found, co_await insist_all(client, texts));
  for (size_t i = 0; i < 2; ++i)
    if (!found[i].rows.empty()) co_return found[i].rows[0].at(0).value_or("");
  std::set<std::string> lost = labels_;
  for (const auto& row : found[2].rows) lost.erase(row.at(0).value_or(""));
  if (!lost.empty()) co_return fmt::format("label {} is lost", *lost.begin());
  co_return co_await close_cycle("SELECT FROM gates FOR UPDATE", "LOCK TABLE tickets");
}

}  // namespace quorate::check
