#include "check/workloads/sql_claims.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr int64_t kSeats = 6, kSeatNumbers = 24, kTicketsOfSeat = 2;
constexpr int64_t kUpsertsOfTally = 4;

}  // namespace

SqlClaims::SqlClaims(Random random)
    : SqlWorkload(random), named_(random.chance(0.5)), split_(random.chance(0.5)) {
  ask_for_any();
}

std::vector<std::string> SqlClaims::tables() const {
  return {
      fmt::format("CREATE TABLE claims (id int PRIMARY KEY, token int NOT NULL, name int {})",
                  named_ ? "UNIQUE" : ""),
      "CREATE INDEX ON claims (token)",
      "CREATE TABLE tallies (id int PRIMARY KEY, n int NOT NULL)",
      "CREATE TABLE families (id int PRIMARY KEY)",
      "CREATE TABLE children (family int REFERENCES families, n int, PRIMARY KEY (family, n))",
      "CREATE TABLE seats (id int PRIMARY KEY, number int NOT NULL UNIQUE)",
      "CREATE TABLE tickets (seat int REFERENCES seats (number) ON UPDATE CASCADE, n int, owner "
      "int, PRIMARY KEY (seat, n))",
      fmt::format("INSERT INTO seats SELECT i, i FROM generate_series(0, {}) i", kSeats - 1),
      fmt::format("INSERT INTO tickets SELECT id, n, id FROM seats, generate_series(1, {}) n",
                  kTicketsOfSeat)};
}

std::vector<std::string> SqlClaims::splits() const {
  if (!split_) return {};
  return {"ALTER TABLE claims SPLIT AT VALUES (0), (20)",
          "ALTER TABLE children SPLIT AT VALUES (0)", "ALTER TABLE tickets SPLIT AT VALUES (0)"};
}

Task<void> SqlClaims::step(SqlClient* client, Random* random) {
  const uint64_t choice = random->below(10);
  if (choice < 4) return claim(client, random);
  if (choice < 7) return tally(client, random);
  return choice < 8 ? found_family(client, random) : renumber(client, random);
}

// Now and then of a claim that has just been won.
Task<void> SqlClaims::claim(SqlClient* client, Random* random) {
  const int64_t id = next_claim_ - (random->chance(0.3) ? 1 : 0), token = ++tokens_;
  std::string text = fmt::format("INSERT INTO claims VALUES ({0}, {1}, {0})", id, token);
  if (random->chance(0.3)) text += fmt::format(", ({0}, {1}, {0})", id + 1, token);
  if (random->chance(0.4)) text += " ON CONFLICT DO NOTHING";
  text += " RETURNING id";
  const Result<SqlAnswer> won = co_await once(client, std::move(text));
  if (won.ok() || won.status().sqlstate() == sqlstate::kUniqueViolation)
    next_claim_ = std::max(next_claim_, id + 1);
  if (!won.ok()) co_return;
  for (const auto& row : won->rows) {
    if (!winners_.emplace(sql_int(row.at(0)), token).second)
      violated(fmt::format("claim {} was won twice", sql_int(row.at(0))));
  }
}

Task<void> SqlClaims::tally(SqlClient* client, Random* random) {
  const int64_t id = tallies_++ / kUpsertsOfTally + static_cast<int64_t>(random->below(2));
  std::string text = fmt::format(
      "INSERT INTO tallies VALUES ({}, 1) ON CONFLICT (id) DO UPDATE SET n = tallies.n + 1 "
      "RETURNING n",
      id);
  const Result<SqlAnswer> counted = co_await once(client, std::move(text));
  if (!counted.ok()) co_return;
  if (const int64_t n = sql_int(counted->rows.at(0).at(0)); !told_.emplace(id, n).second)
    violated(fmt::format("tally {} has reached {} twice", id, n));
}

Task<void> SqlClaims::found_family(SqlClient* client, Random* random) {
  const int64_t family = families_++;
  const bool repeats = random->chance(0.3);
  Statements script(
      {fmt::format("INSERT INTO families VALUES ({})", family),
       fmt::format("INSERT INTO children VALUES ({0}, 1), ({0}, 2)", family),
       fmt::format("INSERT INTO children VALUES ({0}, {1}), ({0}, 4)", family, repeats ? 2 : 3)});
  std::string begin = "BEGIN";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && repeats) find("a child was inserted twice", script.trail);
}

// Often one of the new numbers is taken.
Task<void> SqlClaims::renumber(SqlClient* client, Random* random) {
  const uint64_t step = 1 + random->below(kSeatNumbers - 1), first = random->below(kSeats - 2);
  std::string text =
      fmt::format("UPDATE seats SET number = (number + {}) % {} WHERE id BETWEEN {} AND {}", step,
                  kSeatNumbers, first, first + 2);
  (void)co_await once(client, std::move(text));
}

Task<Result<std::string>> SqlClaims::judge(SqlClient* client) {
  std::vector<std::string> texts{
      "SELECT id, token FROM claims", "SELECT id, n FROM tallies",
      "SELECT id FROM families WHERE 4 <> (SELECT count(*) FROM children WHERE family = id)",
      "SELECT count(*) FROM tickets JOIN seats ON number + 0 = seat AND id = owner"};
  CO_ASSIGN_OR_RETURN(const std::vector<SqlAnswer> answers,
                      co_await insist_all(client, std::move(texts)));
  std::map<int64_t, int64_t> claims, tallies;
  for (const auto& row : answers[0].rows) claims[sql_int(row.at(0))] = sql_int(row.at(1));
  for (const auto& row : answers[1].rows) tallies[sql_int(row.at(0))] = sql_int(row.at(1));
  for (const auto& [id, token] : winners_)
    if (claims[id] != token) co_return fmt::format("claim {} is not its winner's", id);
  for (const auto& [id, n] : told_)
    if (tallies[id] < n) co_return fmt::format("tally {} has fallen below {}", id, n);
  if (!answers[2].rows.empty()) co_return std::string("a family lacks a child");
  if (sql_int(answers[3].rows.at(0).at(0)) != kSeats * kTicketsOfSeat)
    co_return std::string("a ticket has lost its seat");
  co_return std::string();
}

}  // namespace quorate::check
