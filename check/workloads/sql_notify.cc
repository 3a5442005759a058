#include "check/workloads/sql_notify.h"

#include <fmt/format.h>

#include "runtime/sync.h"

namespace quorate::check {

using runtime::Task;

std::vector<std::string> SqlNotify::tables() const {
  return {"CREATE TABLE announced (id int PRIMARY KEY, n int NOT NULL)",
          "INSERT INTO announced VALUES (0, 0), (1, 0), (2, 0) ON CONFLICT DO NOTHING"};
}

Task<void> SqlNotify::step(SqlClient* client, runtime::Random* random) {
  const uint64_t counter = random->below(counters_);
  if (listeners_ < 2 && random->chance(0.1)) {
    const uint64_t rounds = 1 + random->below(60);
    ++listeners_;
    (void)co_await listen(client, counter, rounds);
    --listeners_;
    client->close();
    co_return;
  }
  std::string text = fmt::format(
      "UPDATE announced SET n = n + 1 WHERE id = {0} RETURNING pg_notify('counter{0}', n::text)",
      counter);
  if (random->chance(0.3))
    text = fmt::format("BEGIN; {0}; SAVEPOINT s; {0}; ROLLBACK TO s; {1}", text,
                       random->chance(0.3) ? "ROLLBACK" : "COMMIT");
  const Result<SqlAnswer> done = co_await once(client, text);
  if (!done.ok()) client->close();
}

Task<Status> SqlNotify::listen(SqlClient* client, uint64_t counter, uint64_t rounds) {
  const std::string start = fmt::format("LISTEN counter{}", counter);
  const std::string read = fmt::format("SELECT n FROM announced WHERE id = {}", counter);
  const runtime::Duration pause = std::chrono::milliseconds(200);
  const Result<SqlAnswer> started = co_await once(client, start);
  CO_RETURN_IF_ERROR(started.status());
  std::optional<int64_t> first, last;
  for (; rounds > 0 && !stopped() && wrong_.empty(); --rounds) {
    const std::vector<std::string> heard = client->take_notifications();
    CO_ASSIGN_OR_RETURN(const SqlAnswer answer, co_await once(client, read));
    const int64_t stored = sql_int(answer.rows.at(0).at(0));
    if (!first) first = stored;
    for (const std::string& payload : heard) {
      const int64_t n = sql_int(payload);
      if (last ? n != *last + 1 : n > *first + 1)
        wrong_ = fmt::format("a listener of counter {} heard {} after {}", counter, n,
                             last.value_or(*first));
      if (n > stored)
        wrong_ =
            fmt::format("a listener of counter {} heard {} and then read {}", counter, n, stored);
      last = n;
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env().executor, pause));
  }
  co_return Status();
}

Task<Result<std::string>> SqlNotify::judge(SqlClient* client) {
  if (!wrong_.empty()) co_return wrong_;
  // The healed cluster delivers.
  const std::string text = "LISTEN healed; NOTIFY healed";
  for (int attempt = 0; attempt < 20; ++attempt) {
    const Result<SqlAnswer> sent = co_await insist(client, text);
    CO_RETURN_IF_ERROR(sent.status());
    if (!client->take_notifications().empty()) co_return std::string();
  }
  co_return std::string("no notification arrives");
}

}  // namespace quorate::check
