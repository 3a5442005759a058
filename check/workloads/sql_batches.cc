#include "check/workloads/sql_batches.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr int64_t kCoinsOfMember = 100;
constexpr char kNobodyOnDuty[] = "nobody is on duty (write skew)";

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
      "CREATE TABLE members (id int PRIMARY KEY, team int NOT NULL, coins int NOT NULL, on_duty "
      "int NOT NULL)",
      "CREATE INDEX ON members (team)",
      fmt::format("INSERT INTO members SELECT i, i % {}, {}, (i IN (1, 2))::int FROM "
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
    default:
      return fmt::format(
          "SELECT sum(n) FROM {}, LATERAL (SELECT (SELECT {} FROM members WHERE id = m.id) AS n "
          "FROM members m WHERE team = t OFFSET 0) m",
          teams, column);
  }
}

// Signs a member off if another one is on duty, and else signs one on.
class SqlBatches::Sign : public SqlWorkload::Script {
 public:
  Sign(std::string count, uint64_t member) : count_(std::move(count)), member_(member) {}
  void begin() override { at_ = 0; }
  std::string next(const SqlAnswer& answer) override {
    if (at_++ == 0) return count_;
    if (at_ > 2) return {};
    on_duty = only_number(answer);
    return fmt::format("UPDATE members SET on_duty = {} WHERE id = {}", on_duty > 1 ? 0 : 1,
                       member_);
  }
  int64_t on_duty = 0;  // as it has counted them

 private:
  const std::string count_;
  const uint64_t member_;
  int at_ = 0;
};

Task<void> SqlBatches::step(SqlClient* client, Random* random) {
  const uint64_t choice = random->below(10);
  if (choice < 3) return pay(client, random);
  if (choice < 6) return sign(client, random);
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

// Only two members are ever on duty, so the last but one is often signed off. Neither is in the first
// team, whose rows a statement reads before it has looked ahead.
Task<void> SqlBatches::sign(SqlClient* client, Random* random) {
  std::string count = sum_of("on_duty", random->below(kWays));
  Sign script(std::move(count), 1 + random->below(2));
  std::string begin = "BEGIN";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && script.on_duty == 0 && level() == Level::kSerializable)
    find(kNobodyOnDuty, script.trail);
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
  return {sum_of("coins", way), "SELECT sum(coins) FROM purses", sum_of("on_duty", way),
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
  if (level() == Level::kSerializable && only_number(answers[2]) == 0) return kNobodyOnDuty;
  return only_number(answers[3]) == 0 ? "" : "an invitation refers to a cancelled party";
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
