#include "check/workloads/sql_extensions.h"

#include <fmt/format.h>

namespace quorate::check {
namespace {

using runtime::Random;
using runtime::Task;

// Gives a row for each violation.
constexpr const char* kExtensionFaults =
    "SELECT 'two members are ' || lower(spelled) FROM club_members GROUP BY 1 HAVING count(*) > 1 "
    "UNION ALL SELECT spelled || ' is not found as written' FROM club_members m "
    "WHERE spelled IS DISTINCT FROM "
    "(SELECT min(name::text) FROM club_members WHERE name = upper(m.spelled)::citext) "
    "UNION ALL SELECT 'a column has lost its type' FROM pg_attribute "
    "WHERE attrelid = 'club_notes'::regclass AND NOT attisdropped "
    "AND atttypid NOT IN (SELECT oid FROM pg_type)";

std::string draw_spelling(Random* random) {
  static constexpr const char* kLetters[] = {"a", "A", "é", "É"};
  std::string name;
  for (int i = 0; i < 2; ++i) name += kLetters[random->below(std::size(kLetters))];
  return name;
}

std::string draw_club_change(Random* random) {
  static constexpr const char* kSchemaChanges[] = {
      "CREATE EXTENSION IF NOT EXISTS hstore",
      "ALTER TABLE club_notes ADD IF NOT EXISTS tags hstore",
      "DROP EXTENSION IF EXISTS hstore CASCADE"};
  if (random->chance(0.15)) return kSchemaChanges[random->below(std::size(kSchemaChanges))];
  const std::string name = draw_spelling(random);
  if (random->chance(0.3)) return fmt::format("DELETE FROM club_members WHERE name = '{}'", name);
  if (random->chance(0.5))
    return fmt::format("UPDATE club_members SET name = '{0}', spelled = '{0}' WHERE name = '{0}'",
                       name);
  return fmt::format("INSERT INTO club_members VALUES ({0}, '{1}', '{1}') ON CONFLICT DO NOTHING",
                     random->below(20), name);
}

}  // namespace

std::vector<std::string> SqlExtensions::tables() const {
  return {"CREATE TABLE club_members (id int PRIMARY KEY, spelled text, name text UNIQUE)",
          "CREATE TABLE club_notes (id int PRIMARY KEY)"};
}

std::vector<std::string> SqlExtensions::definitions() const {
  return {"CREATE EXTENSION IF NOT EXISTS citext",
          "ALTER TABLE club_members ALTER name TYPE citext"};
}

Task<void> SqlExtensions::step(SqlClient* client, Random* random) {
  const bool looks = random->chance(0.2);
  Statements script(
      std::vector<std::string>(1, looks ? kExtensionFaults : draw_club_change(random)));
  std::string begin = random->chance(0.5) ? "BEGIN" : "BEGIN ISOLATION LEVEL READ COMMITTED";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && !script.answers[0].rows.empty())
    find(script.answers[0].rows[0].at(0).value_or("null"), script.trail);
}

Task<Result<std::string>> SqlExtensions::judge(SqlClient* client) {
  std::string text = kExtensionFaults;
  const Result<SqlAnswer> read = co_await insist(client, std::move(text));
  if (!read.ok()) co_return read.status();
  co_return read->rows.empty() ? std::string() : read->rows[0].at(0).value_or("null");
}

}  // namespace quorate::check
