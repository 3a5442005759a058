#include "check/workloads/sql_advisory.h"

#include <fmt/format.h>

#include "runtime/sync.h"

namespace quorate::check {

using runtime::Random;
using runtime::Task;

SqlAdvisory::SqlAdvisory(Random random)
    : SqlWorkload(random),
      counters_(1 + random.below(4)),
      pair_chance_(random.chance(0.5) ? 0.4 : 0) {}

// A counter's value is its highest turn. There is no key: a turn taken twice must be seen.
std::vector<std::string> SqlAdvisory::tables() const {
  return {"CREATE TABLE turns (counter int NOT NULL, turn int NOT NULL)",
          "CREATE INDEX turns_order ON turns (counter, turn)",
          "CREATE TABLE shared_reads (counter int, first int, second int)",
          "CREATE TABLE pair_first (id int PRIMARY KEY, n int NOT NULL)",
          "CREATE TABLE pair_second (id int PRIMARY KEY, n int NOT NULL)",
          "INSERT INTO pair_first VALUES (1, 0)",
          "INSERT INTO pair_second VALUES (1, 0)"};
}

std::vector<std::string> SqlAdvisory::splits() const {
  return {"ALTER INDEX turns_order SPLIT AT VALUES (1)"};
}

// After an error the client doesn't know what it holds; its locks end with its connection.
Task<void> SqlAdvisory::step(SqlClient* client, Random* random) {
  Task<Status> work;
  if (!random->chance(pair_chance_))
    work = take_turn(client, random);
  else if (random->chance(0.5))
    work = raise_pair(client, random);
  else
    work = compare_pair(client, random);
  const Status done = co_await work;
  if (!done.ok()) client->close();
}

Task<Status> SqlAdvisory::raise_pair(SqlClient* client, Random* random) {
  std::vector<std::string> texts{"SELECT pg_advisory_lock(7002)"};
  if (random->chance(0.5)) texts.emplace_back("REINDEX TABLE pair_first");
  texts.emplace_back("UPDATE pair_first SET n = n + 1; UPDATE pair_second SET n = n + 1");
  texts.emplace_back("SELECT pg_advisory_unlock(7002)");
  for (const std::string& text : texts) CO_RETURN_IF_ERROR(co_await once(client, text));
  co_return Status();
}

Task<Status> SqlAdvisory::compare_pair(SqlClient* client, Random* random) {
  // Then a row lock stands for the snapshot, and only a commit that writes shows that it was held.
  const bool locks = random->chance(0.5);
  // The holder may wait for that row: the timeout ends most such cycles before they are found.
  std::string text = fmt::format(
      "BEGIN ISOLATION LEVEL {}; SET LOCAL lock_timeout = 1000; "
      "SELECT n FROM pair_first WHERE id = 1{}",
      locks ? "READ COMMITTED" : "SERIALIZABLE", locks ? " FOR UPDATE" : "");
  CO_ASSIGN_OR_RETURN(const SqlAnswer first, co_await once(client, text));
  text = "SELECT pg_advisory_xact_lock(7002)";
  CO_RETURN_IF_ERROR(co_await once(client, text));
  text = "SELECT n FROM pair_second WHERE id = 1 FOR SHARE";
  CO_ASSIGN_OR_RETURN(const SqlAnswer second, co_await once(client, text));
  text = locks ? "INSERT INTO shared_reads VALUES (-1, 0, 0); COMMIT" : "COMMIT";
  CO_RETURN_IF_ERROR(co_await once(client, text));
  if (first.rows != second.rows && violation().empty())
    violated("a waiter sees one table of the pair before a change and the other after it");
  co_return Status();
}

Task<Status> SqlAdvisory::take_turn(SqlClient* client, Random* random) {
  const uint64_t counter = random->below(counters_);
  const bool tries = random->chance(0.3);
  bool in_block = random->chance(0.4);
  const bool shared = random->chance(0.2);
  const std::string_view mode = shared ? "_shared" : "";
  std::string text = fmt::format("{}SELECT pg_{}advisory_{}lock{}(7001, {})",
                                 in_block ? "BEGIN ISOLATION LEVEL READ COMMITTED; " : "",
                                 tries ? "try_" : "", in_block ? "xact_" : "", mode, counter);
  CO_ASSIGN_OR_RETURN(const SqlAnswer locked, co_await once(client, text));
  if (locked.rows.at(0).at(0) != "f") {
    const std::string read = fmt::format(
        "SELECT coalesce((SELECT turn FROM turns WHERE counter = {} ORDER BY turn DESC LIMIT 1), "
        "0)",
        counter);
    CO_ASSIGN_OR_RETURN(const SqlAnswer last, co_await once(client, read));
    const int64_t turn = sql_int(last.rows.at(0).at(0));
    // Counter 0 stays busy; the others are at times held through a whole fault.
    for (uint64_t left = counter > 0 && turn > 3 && random->chance(0.1) ? random->below(250) : 0;
         left > 0 && !stopped(); --left)
      CO_RETURN_IF_ERROR(
          co_await runtime::sleep_for(*env().executor, std::chrono::milliseconds(100)));
    if (in_block && turn % 3 == 2) {  // the session takes the lock over from its transaction
      text = fmt::format("SELECT pg_advisory_lock{}(7001, {}); COMMIT", mode, counter);
      CO_RETURN_IF_ERROR(co_await once(client, text));
      in_block = false;
    }
    // Only a commit proves that the lock was still held, so a reader too writes what it saw.
    text = shared ? fmt::format("INSERT INTO shared_reads SELECT {}, {}, ({})", counter, turn, read)
                  : fmt::format("INSERT INTO turns VALUES ({}, {})", counter, turn + 1);
    const Result<SqlAnswer> written = co_await once(client, text);
    CO_RETURN_IF_ERROR(written.status());
  }
  text = in_block ? "COMMIT" : fmt::format("SELECT pg_advisory_unlock{}(7001, {})", mode, counter);
  const Result<SqlAnswer> ended = co_await once(client, text);
  co_return ended.status();
}

Task<Result<std::string>> SqlAdvisory::judge(SqlClient* client) {
  std::vector<std::string> texts{
      "SELECT format('two sessions held lock %s and took turn %s', counter, turn) FROM turns "
      "GROUP BY counter, turn HAVING count(*) > 1",
      "SELECT format('counter %s went from %s to %s under a shared lock', counter, first, second) "
      "FROM shared_reads WHERE first <> second"};
  CO_ASSIGN_OR_RETURN(const std::vector<SqlAnswer> found, co_await insist_all(client, texts));
  for (const SqlAnswer& wrong : found)
    if (!wrong.rows.empty()) co_return wrong.rows[0].at(0).value_or("");
  // No lock has outlived its session.
  const std::string lock_all = fmt::format(
      "SELECT pg_advisory_xact_lock(7001, n) FROM generate_series(0, {}) n", counters_ - 1);
  const Result<SqlAnswer> locked = co_await insist(client, lock_all);
  if (!locked.ok()) co_return "a lock stays taken: " + locked.status().message();
  co_return std::string();
}

}  // namespace quorate::check
