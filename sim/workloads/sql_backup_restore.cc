// The client of the new cluster.
#include <fmt/format.h>

#include "sim/workloads/sql_backup.h"

namespace quorate::sim {

using check::SqlAnswer;
using check::SqlClient;
using runtime::Task;

namespace {
constexpr char kCountTables[] = "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'";
}  // namespace

sql::RestoreRequest SqlBackup::drawn_restore() const {
  sql::RestoreRequest request{.location = {Bucket::url(drawn_folder_), passphrase_}};
  if (names_time_) request.as_of = Timestamp::from_micros(static_cast<uint64_t>(drawn_moment_));
  return request;
}

Task<std::string> SqlBackup::restore(bool by_flag) {
  env().log.info("the backup of {} is restored from \"{}\"", shown_time(drawn_moment_),
                 drawn_folder_);
  const std::string look = fmt::format(
      "SELECT ({}), min(job_id::int8) FILTER (WHERE ended_at IS NULL), "
      "count(*) FILTER (WHERE state = 'paused'), count(*) FILTER (WHERE state = 'succeeded') "
      "FROM quorate.jobs WHERE command = 'RESTORE'",
      kCountTables);
  const auto all = static_cast<int64_t>(table_names().size());
  SqlClient client(env(), login());
  while (violation().empty()) {
    const std::string address = addresses()[random_.below(addresses().size())];
    (void)co_await client.connect(address, std::chrono::seconds(1));
    const Result<SqlAnswer> seen = co_await client.query(look, std::chrono::seconds(5));
    if (!seen.ok()) {
      last_failure_ = seen.status();
      co_await rest(200);
      continue;
    }
    const auto& row = seen->rows.at(0);
    const int64_t tables = check::sql_int(row[0]);
    if (tables != all && (tables != 0 || by_flag))
      co_return fmt::format("{} shows {} tables of {}", address, tables, all);
    if (tables == all && row[3] == "1") break;
    const std::string resume = "RESUME JOB " + row[1].value_or("");
    if (row[2] != "0") (void)co_await once(&client, resume);
    if (!row[1] && !by_flag) co_await ask_for_restore(&client);
    co_await rest(300);
  }
  co_return violation();
}

// Once it has named the damaged object, that is repaired for the next try.
Task<void> SqlBackup::ask_for_restore(SqlClient* client) {
  // The node keeps these ids, which tables of the backup have too (safety: oid-floor).
  const std::string undone =
      "BEGIN; CREATE TABLE a (id serial UNIQUE); CREATE TABLE b (id serial UNIQUE); ROLLBACK";
  if (random_.chance(0.3)) (void)co_await once(client, undone);
  std::vector<std::string> options;
  const bool detached = random_.chance(0.4);
  if (detached) options.emplace_back("detached");
  std::string text =
      fmt::format("RESTORE CLUSTER FROM '{}'{}{}", Bucket::url(drawn_folder_),
                  names_time_ ? " AS OF SYSTEM TIME '" + shown_time(drawn_moment_) + "'" : "",
                  with(std::move(options)));
  const Result<SqlAnswer> answer = co_await once(client, text);
  last_failure_ = answer.status();
  const bool named = names_damage(last_failure_);
  if (!named) judge_failure(last_failure_);
  if (answer.ok() && detached) {
    text = answer->rows.at(0).at(0).value();
    Task<void> trouble = random_.chance(0.4) ? stall_owner(text) : disturb(client, &random_, text);
    co_await trouble;
  } else if (answer.ok() || named) {
    text = kCountTables;
    const Result<SqlAnswer> tables = co_await once(client, text);
    if (tables.ok() && (tables->rows.at(0).at(0) == "0") != named)
      violated(fmt::format("{} tables after RESTORE has said: {}", *tables->rows[0][0],
                           last_failure_.to_string()));
  }
  if (named) bucket_->repair();
}

Task<Result<std::string>> SqlBackup::judge_restored() {
  SqlClient client(env(), login());
  // A new table takes no id that is in use, on any node.
  for (const std::string& address : addresses()) {
    const std::string passing = "CREATE TEMP TABLE t (id serial UNIQUE); DROP TABLE t";
    (void)co_await client.connect(address, std::chrono::seconds(1));
    for (int n = 0; n < 2; ++n) (void)co_await client.query(passing, std::chrono::seconds(20));
  }
  std::string text = "CREATE TABLE IF NOT EXISTS fresh AS SELECT generate_series(1, 20) AS id";
  CO_RETURN_IF_ERROR(co_await insist(&client, text));
  const Window taken = window_of(drawn_moment_);
  CO_ASSIGN_OR_RETURN(std::string wrong, co_await judge_state(&client, taken));
  if (!wrong.empty()) co_return wrong;
  CO_ASSIGN_OR_RETURN(wrong, co_await judge_copies(&client));
  if (!wrong.empty()) co_return wrong;
  text =
      "SELECT 'quorate.verify(): ' || v::text FROM quorate.verify() v UNION ALL "
      "SELECT 'a new table has ' || count(*) || ' rows' FROM fresh HAVING count(*) <> 20 UNION ALL "
      "SELECT 'an unfinished index is there' FROM pg_index WHERE NOT indisvalid UNION ALL "
      "SELECT nspname || ' is there' FROM pg_namespace WHERE nspname LIKE 'attached%' UNION ALL "
      "SELECT 'a temporary table is there' FROM pg_class WHERE relname = 'passing'";
  CO_ASSIGN_OR_RETURN(const SqlAnswer found, co_await insist(&client, text));
  co_return found.rows.empty() ? std::string() : found.rows[0].at(0).value_or("NULL");
}

}  // namespace quorate::sim
