#include "check/workloads/sql_guard.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {
constexpr int64_t kFullWallet = 10, kDearest = 9;
}  // namespace

SqlGuard::SqlGuard(Random random)
    : SqlWorkload(random),
      owners_(1 + random.below(4)),
      indexed_(random.chance(0.5)),
      split_(random.chance(0.5)),
      next_code_(owners_) {}

std::vector<std::string> SqlGuard::tables() const {
  std::vector<std::string> out{
      "CREATE TABLE wallets (code int PRIMARY KEY, owner int NOT NULL, coins int NOT NULL)",
      "CREATE TABLE prices (item int PRIMARY KEY, price int NOT NULL)",
      fmt::format("INSERT INTO wallets SELECT i, i, {} FROM generate_series(0, {}) i", kFullWallet,
                  owners_ - 1),
      fmt::format("INSERT INTO prices SELECT i, i FROM generate_series(1, {}) i", kDearest)};
  if (indexed_) out.emplace_back("CREATE INDEX ON wallets (owner)");
  return out;
}

std::vector<std::string> SqlGuard::splits() const {
  if (!split_) return {};
  return {"ALTER TABLE wallets SPLIT AT VALUES (8), (40)"};
}

std::string SqlGuard::draw_payment(Random& random, uint64_t owner) const {
  const int64_t item = random.between(1, kDearest);
  const std::string guards[] = {
      fmt::format("EXISTS (SELECT FROM prices WHERE item = {} AND price <= coins)", item),
      fmt::format("NOT EXISTS (SELECT FROM prices WHERE item = {} AND price > coins)", item),
      fmt::format("(SELECT coins - price FROM prices WHERE item = {}) >= 0", item),
      fmt::format("(coins > {0} OR coins IN (SELECT price FROM prices WHERE item = {0}))", item)};
  const std::string where =
      fmt::format("WHERE owner = {} AND {}", owner, guards[random.below(std::size(guards))]);
  if (random.chance(0.7))
    return fmt::format("UPDATE wallets SET coins = coins - {} {} RETURNING owner, coins", item,
                       where);
  return fmt::format("SELECT owner, coins - {} FROM wallets {} FOR UPDATE{}", item, where,
                     random.chance(0.5) ? " SKIP LOCKED" : "");
}

std::string SqlGuard::draw_unguarded(Random& random, uint64_t owner) {
  if (random.chance(0.2))
    return fmt::format("SELECT owner, coins FROM wallets WHERE owner = {} FOR SHARE", owner);
  const std::string change = random.chance(0.5) ? fmt::format("coins = {}", kFullWallet)
                                                : fmt::format("code = {}", next_code_++);
  return fmt::format("UPDATE wallets SET {} WHERE owner = {} RETURNING owner, coins", change,
                     owner);
}

Task<void> SqlGuard::step(SqlClient* client, Random* random) {
  std::vector<std::string> texts;
  std::vector<bool> guarded;
  // Owners ascend, so that few transactions end in deadlocks.
  for (uint64_t owner = random->below(owners_); owner < owners_; owner += 1 + random->below(3)) {
    guarded.push_back(random->chance(0.5));
    texts.push_back(guarded.back() ? draw_payment(*random, owner) : draw_unguarded(*random, owner));
  }
  Statements script(texts);
  std::string begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
  if (random->chance(0.3))
    begin = random->chance(0.5) ? "BEGIN" : "BEGIN ISOLATION LEVEL REPEATABLE READ";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok()) co_return;
  for (size_t i = 0; i < texts.size(); ++i) {
    const auto& rows = script.answers[i].rows;
    if (rows.size() > 1 || (rows.empty() && !guarded[i]))
      find(fmt::format("{} wallets were found by {}", rows.size(), texts[i]), script.trail);
    else if (!rows.empty() && sql_int(rows[0].at(1)) < 0)
      find(fmt::format("{} coins are left by {}", sql_int(rows[0][1]), texts[i]), script.trail);
  }
}

Task<Result<std::string>> SqlGuard::judge(SqlClient* client) {
  std::string text = "SELECT count(*), count(DISTINCT owner), min(coins) FROM wallets";
  const Result<SqlAnswer> read = co_await insist(client, std::move(text));
  if (!read.ok()) co_return read.status();
  const auto& row = read->rows.at(0);
  const int64_t wallets = sql_int(row.at(0)), owners = sql_int(row.at(1));
  std::string wrong;
  if (wallets != owners || owners != static_cast<int64_t>(owners_))
    wrong = fmt::format("{} wallets of {} owners, not {}", wallets, owners, owners_);
  else if (sql_int(row.at(2)) < 0)
    wrong = fmt::format("a wallet has {} coins", sql_int(row[2]));
  co_return std::move(wrong);
}

}  // namespace quorate::check
