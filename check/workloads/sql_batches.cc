#include "check/workloads/sql_batches.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr int64_t kCoinsOfMember = 100;

int64_t only_number(const SqlAnswer& answer) { return sql_int(answer.rows.at(0).at(0)); }

}  // namespace

SqlBatches::SqlBatches(Random random)
    : SqlWorkload(random), teams_(3 + random.below(6)), team_size_(1 + random.below(3)) {
  if (random.chance(0.7)) return;
  const bool one_view = random.chance(0.5);
  ask_for(one_view ? "REPEATABLE READ" : "READ COMMITTED");
  judge_by(one_view ? Level::kSnapshot : Level::kReadCommitted);
}

std::vector<std::string> SqlBatches::tables() const {
  std::vector<std::string> statements{
      "CREATE TABLE members (id int PRIMARY KEY, team int NOT NULL, coins int NOT NULL, turns "
      "int NOT NULL)",
      "CREATE INDEX ON members (team)",
      fmt::format("INSERT INTO members SELECT i, i % {}, {}, 0 FROM "
                  "generate_series(0, {}) i",
                  teams_, kCoinsOfMember, members() - 1),
      "CREATE TABLE purses (id int PRIMARY KEY, coins int NOT NULL) PARTITION BY HASH (id)"};
  for (int i = 0; i < 3; ++i) {
    statements.push_back(fmt::format(
        "CREATE TABLE purses_{0} PARTITION OF purses FOR VALUES WITH (MODULUS 3, REMAINDER {0})",
        i));
  }
  statements.insert(
      statements.end(),
      {"INSERT INTO purses SELECT id, coins FROM members",
       "CREATE TABLE parties (id int PRIMARY KEY)",
       "CREATE TABLE invitations (id int PRIMARY KEY, party int REFERENCES parties ON DELETE "
       "CASCADE, earlier int REFERENCES parties ON DELETE SET NULL, later int REFERENCES parties "
       "ON DELETE SET NULL)",
       "CREATE INDEX ON invitations (party)", "CREATE INDEX ON invitations (earlier)"});
  if (team_size_ > 1) statements.emplace_back("CREATE INDEX ON invitations (later)");
  return statements;
}

std::vector<std::string> SqlBatches::splits() const {
  return {fmt::format("ALTER TABLE members SPLIT AT VALUES ({}), ({})", members() / 3,
                      2 * members() / 3),
          "ALTER TABLE invitations SPLIT AT VALUES (0)"};
}

// A volatile function takes a new snapshot for each of its statements at READ COMMITTED.
std::vector<std::string> SqlBatches::definitions() const {
  std::vector<std::string> functions;
  for (const char* column : {"coins", "turns"}) {
    functions.push_back(fmt::format(
        "CREATE OR REPLACE FUNCTION {0}_of_member(m int) RETURNS int STABLE LANGUAGE sql AS "
        "'SELECT {0} FROM members WHERE id = m'",
        column));
    functions.push_back(fmt::format(
        "CREATE OR REPLACE FUNCTION {0}_of_team(t int) RETURNS int {1} LANGUAGE plpgsql AS "
        "'DECLARE m int; n int := 0; BEGIN FOR m IN SELECT id FROM members WHERE team = t LOOP "
        "n := n + {0}_of_member(m); END LOOP; RETURN n; END'",
        column, level() == Level::kReadCommitted ? "STABLE" : "VOLATILE"));
  }
  return functions;
}

std::string SqlBatches::sum_of(std::string_view column, uint64_t way) const {
  const std::string teams = fmt::format("generate_series(0, {}) t", teams_ - 1);
  const std::string list = fmt::format("ARRAY(SELECT t FROM {})", teams);
  switch (way) {
    case 0:
      return fmt::format("SELECT sum((SELECT sum({}) FROM members WHERE team = t)) FROM {}", column,
                         teams);
    case 1:
      return fmt::format(
          "SELECT sum(n) FROM {}, LATERAL (SELECT {} AS n FROM members WHERE team = t OFFSET 0) m",
          teams, column);
    case 2:
      return fmt::format("SELECT sum({}) FROM members WHERE team = ANY ({})", column, list);
    case 3:
      return fmt::format(
          "SELECT (SELECT sum({0}) FROM members WHERE id < {1}) + (SELECT sum({0}) FROM members "
          "WHERE id >= {1})",
          column, members() / 2);
    case 4:
      return fmt::format(
          "SELECT sum((SELECT {} FROM members WHERE id = m)) FROM generate_series(0, {}) m", column,
          members() - 1);
    case 5:
      return fmt::format("SELECT sum({}_of_member(m)) FROM generate_series(0, {}) m", column,
                         members() - 1);
    case 6:
      return fmt::format("SELECT sum({}_of_team(t)) FROM {}", column, teams);
    default:
      return fmt::format(
          "SELECT sum(n) FROM {}, LATERAL (SELECT (SELECT {} FROM members WHERE id = m.id) AS n "
          "FROM members m WHERE team = t OFFSET 0) m",
          teams, column);
  }
}

Task<void> SqlBatches::step(SqlClient* client, Random* random) {
  const uint64_t choice = random->below(10);
  if (choice < 3) return pay(client, random);
  if (choice < 6) return take_turn(client, random);
  return choice < 9 ? look(client, random) : party(client, random);
}

Task<void> SqlBatches::pay(SqlClient* client, Random* random) {
  const uint64_t from = random->below(members()), to = random->below(members());
  const uint64_t way = random->below(kWays + 3);
  const auto coins = static_cast<int64_t>(1 + random->below(9));
  const std::string_view table = way == kWays ? "purses" : "members";
  const auto add = [&](int64_t more, uint64_t id) {
    return fmt::format("UPDATE {} SET coins = coins + {} WHERE id = {}", table, more, id);
  };
  std::vector<std::string> texts{add(-coins, from), add(coins, to)};
  if (way < kWays) texts.insert(texts.begin() + 1, sum_of("coins", way));
  Statements script(std::move(texts));
  std::string begin = "BEGIN";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok() || way >= kWays) co_return;
  const int64_t expected = kCoinsOfMember * static_cast<int64_t>(members()) - coins;
  if (only_number(script.answers[1]) != expected) {
    find(fmt::format("in the middle of a payment there are {} coins, not {}",
                     only_number(script.answers[1]), expected),
         script.trail);
  }
}

// The turn is added to one member, so only the reads of the others keep two turns apart.
Task<void> SqlBatches::take_turn(SqlClient* client, Random* random) {
  std::string count = sum_of("turns", random->below(kWays));
  Statements script(
      {std::move(count), fmt::format("UPDATE members SET turns = turns + 1 WHERE id = {}",
                                     random->below(members()))});
  std::string begin = "BEGIN ISOLATION LEVEL SERIALIZABLE";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok()) co_return;
  if (const int64_t before = only_number(script.answers[0]); !counts_.insert(before).second)
    find(fmt::format("two turns follow {} others (write skew)", before), script.trail);
}

// Each invitation refers to three parties, which one statement may cancel together.
Task<void> SqlBatches::party(SqlClient* client, Random* random) {
  constexpr uint64_t kTogether = 4;
  std::vector<std::string> texts;
  if (parties_ == 0 || random->chance(0.5)) {
    const uint64_t first = std::exchange(parties_, parties_ + kTogether);
    texts.push_back(fmt::format("INSERT INTO parties SELECT generate_series({}, {})", first,
                                first + kTogether - 1));
    texts.push_back(fmt::format(
        "INSERT INTO invitations SELECT 2 * {0} + i, {0} + i % {1}, {0} + (i + 1) % {1}, {0} + "
        "(i + 2) % {1} FROM generate_series(0, 2 * {1} - 1) i",
        first, kTogether));
  } else {
    const uint64_t first = parties_ - 1 - random->below(std::min<uint64_t>(parties_, 8));
    texts.push_back(
        fmt::format("DELETE FROM parties WHERE id BETWEEN {} AND {}", first, first + 2));
  }
  Statements script(std::move(texts));
  std::string begin = "BEGIN";
  (void)co_await transact(client, random, &script, std::move(begin));
}

std::vector<std::string> SqlBatches::questions(uint64_t way) const {
  return {sum_of("coins", way), "SELECT sum(coins) FROM purses",
          "SELECT count(*) FROM invitations, unnest(ARRAY[party, earlier, later]) p WHERE p NOT IN "
          "(SELECT id FROM parties)"
          " AND p IS NOT NULL"};
}

std::string SqlBatches::judge_answers(const std::vector<SqlAnswer>& answers) const {
  const int64_t coins = kCoinsOfMember * static_cast<int64_t>(members());
  for (const size_t i : {0, 1}) {
    if (only_number(answers[i]) != coins)
      return fmt::format("there are {} coins, not {}", only_number(answers[i]), coins);
  }
  return only_number(answers[2]) == 0 ? "" : "an invitation refers to a cancelled party";
}

Task<void> SqlBatches::look(SqlClient* client, Random* random) {
  Statements script(questions(random->below(kWays)));
  std::string begin = begin_look(random);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok()) co_return;
  if (std::string wrong = judge_answers(script.answers); !wrong.empty())
    find(std::move(wrong), script.trail);
}

Task<Result<std::string>> SqlBatches::judge(SqlClient* client) {
  std::vector<std::string> texts = questions(0);
  const Result<std::vector<SqlAnswer>> read = co_await insist_all(client, std::move(texts));
  if (!read.ok()) co_return read.status();
  co_return judge_answers(*read);
}

}  // namespace quorate::check
