#include "check/workloads/sql_stale.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

// No stale read is from before the last schema change, so all find the first rows.
std::vector<std::string> SqlStale::tables() const {
  std::vector<std::string> all = SqlBank::tables();
  all.emplace_back("CREATE TABLE ticks (id int PRIMARY KEY, n int)");
  all.emplace_back("INSERT INTO ticks VALUES (1, 0)");
  all.emplace_back("CREATE VIEW ticked AS SELECT a.id, balance, n FROM accounts a, ticks");
  return all;
}

Task<void> SqlStale::step(SqlClient* client, Random* random) {
  if (random->chance(0.4)) co_return co_await read_stale(client, random);
  if (random->chance(0.7)) co_return co_await SqlBank::step(client, random);
  if (random->chance(0.01)) {
    std::string rewrite =
        fmt::format("ALTER TABLE ticks ALTER id TYPE int{} USING id + 0", 4 << random->below(2));
    (void)co_await once(client, std::move(rewrite));
    co_return;
  }
  std::string tick = "UPDATE ticks SET n = n + 1 RETURNING n";
  const Result<SqlAnswer> counted = co_await once(client, std::move(tick));
  if (counted.ok()) ticks_[env().executor->now()] = sql_int(counted->rows.at(0).at(0));
}

Task<void> SqlStale::read_stale(SqlClient* client, Random* random) {
  constexpr auto kClockOffsetMax = std::chrono::milliseconds(500);
  const std::chrono::milliseconds bound(uint64_t{250} << random->below(6));
  std::string set = fmt::format("SET quorate.max_staleness = {}", bound.count());
  Result<SqlAnswer> seen = co_await once(client, std::move(set));
  if (!seen.ok()) co_return;
  const auto newer = ticks_.lower_bound(env().executor->now() + -(bound + kClockOffsetMax));
  const int64_t due = newer == ticks_.begin() || !real_time() ? 0 : std::prev(newer)->second;
  const std::string query = "SELECT * FROM ticked";
  Statements script({query, query});
  if (random->chance(0.5)) {
    seen = co_await once(client, query);
    if (!seen.ok()) co_return;
  } else {
    std::string begin = begin_view(true);
    if (random->chance(0.3)) begin = "BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY";
    const Status done = co_await transact(client, random, &script, std::move(begin));
    if (!done.ok()) co_return;
    seen = script.answers.back();
  }
  std::string wrong = judge_total(*seen);
  if (wrong.empty() && sql_int(seen->rows[0].at(2)) < due)
    wrong = fmt::format("count {} is older than {} ms, and it sees {}", due, bound.count(),
                        sql_int(seen->rows[0][2]));
  if (!wrong.empty()) find("a stale read: " + wrong, script.trail);
}

}  // namespace quorate::check
