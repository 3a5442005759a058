#include "sim/workloads/sql_subscribe.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "runtime/sync.h"

namespace quorate::sim {

using check::SqlAnswer;
using check::SqlClient;
using runtime::Random;
using runtime::Task;

namespace {

constexpr runtime::Duration kSubscriberPatience = std::chrono::seconds(20);
constexpr runtime::Duration kCatchUpLimit = std::chrono::seconds(80);
constexpr const char* kSubscriberChanges[] = {
    "ALTER SUBSCRIPTION s DISABLE; ALTER SUBSCRIPTION s ENABLE",
    "ALTER SUBSCRIPTION s SET (binary = true)",
    "ALTER SUBSCRIPTION s SET (binary = false)",
    "ALTER SUBSCRIPTION s REFRESH PUBLICATION",
    "ALTER TABLE purses ADD COLUMN IF NOT EXISTS note text DEFAULT 'none'",
    "ALTER TABLE purses DROP COLUMN IF EXISTS note",
    "CREATE INDEX IF NOT EXISTS by_amount ON entries (amount)",
    "DROP INDEX IF EXISTS by_amount"};
constexpr std::string_view kSwapDatabaseNames =
    "ALTER DATABASE subscriber RENAME TO swapping; ALTER DATABASE twin RENAME TO subscriber; ALTER "
    "DATABASE swapping RENAME TO twin";
constexpr std::string_view kEnabledSubscription = "SELECT 1 FROM pg_subscription WHERE subenabled";
constexpr std::string_view kAllSubscribedRows =
    "SELECT id, code, amount FROM purses UNION ALL SELECT purse, NULL, amount FROM entries ORDER "
    "BY 1, 2, 3";

Task<Result<SqlAnswer>> ask_once(SqlClient* client, std::string_view text) {
  return client->query(std::string(text), kSubscriberPatience);
}

Task<Status> make_unless_made(SqlClient* client, std::string_view text) {
  const Result<SqlAnswer> made = co_await ask_once(client, text);
  co_return made.status().message().ends_with("already exists") ? Status() : made.status();
}

// Whether rows have changed after DISABLE was answered.
Task<Result<bool>> applies_while_disabled(SqlClient* copy) {
  CO_RETURN_IF_ERROR(co_await ask_once(copy, "ALTER SUBSCRIPTION s DISABLE"));
  CO_ASSIGN_OR_RETURN(const SqlAnswer before, co_await ask_once(copy, kAllSubscribedRows));
  CO_RETURN_IF_ERROR(co_await ask_once(copy, "SELECT pg_sleep(0.3)"));
  CO_ASSIGN_OR_RETURN(const SqlAnswer after, co_await ask_once(copy, kAllSubscribedRows));
  // An ENABLE whose client has left may still arrive.
  CO_ASSIGN_OR_RETURN(const SqlAnswer enabled, co_await ask_once(copy, kEnabledSubscription));
  co_return enabled.rows.empty() && before.rows != after.rows;
}

Task<Result<std::string>> oid_of_own_database(SqlClient* client) {
  auto asking = ask_once(client, "SELECT oid FROM pg_database WHERE datname = current_database()");
  CO_ASSIGN_OR_RETURN(const SqlAnswer found, co_await asking);
  co_return found.rows.empty() ? "none" : found.rows[0].at(0).value();
}

}  // namespace

SqlSubscribe::SqlSubscribe(Random random)
    : SqlWorkload(random),
      purses_(4 + random.below(60)),
      partitioned_(random.chance(0.3)),
      unique_codes_(random.chance(0.5)),
      change_chance_(0.05 * static_cast<double>(random.below(5))) {}

std::vector<std::string> SqlSubscribe::tables() const {
  return {"CREATE TABLE purses (id int PRIMARY KEY, code int UNIQUE, amount int)",
          "CREATE TABLE entries (purse int, amount int)",
          fmt::format("INSERT INTO purses SELECT i, i + 1, 0 FROM generate_series(0, {}) i",
                      purses_ - 1)};
}

std::vector<std::string> SqlSubscribe::definitions() const {
  return {"CREATE PUBLICATION p FOR ALL TABLES", "ALTER TABLE entries REPLICA IDENTITY FULL",
          "SELECT pg_create_logical_replication_slot('s', 'pgoutput') WHERE NOT EXISTS (SELECT "
          "FROM pg_replication_slots)"};
}

std::vector<std::string> SqlSubscribe::subscriber_steps() const {
  std::string purses = "CREATE TABLE purses (amount int, id int PRIMARY KEY, code int";
  if (partitioned_)
    purses +=
        ") PARTITION BY RANGE (id); CREATE TABLE few PARTITION OF purses FOR VALUES FROM (0) TO "
        "(3); CREATE TABLE most PARTITION OF purses DEFAULT";
  else
    purses += unique_codes_ ? " UNIQUE)" : ")";
  return {
      purses, tables()[1],
      fmt::format("CREATE SUBSCRIPTION s CONNECTION 'postgresql://{}/postgres?connect_timeout=3' "
                  "PUBLICATION p WITH (create_slot = false)",
                  fmt::join(addresses(), ","))};
}

std::vector<std::string> SqlSubscribe::draw_writes(Random* random) const {
  const uint64_t one = random->below(purses_), other = random->below(purses_);
  if (random->chance(change_chance_ / 50))
    return {"TRUNCATE entries", "UPDATE purses SET amount = 0"};
  if (random->chance(0.1))
    return {fmt::format("UPDATE purses SET code = -code WHERE id IN ({}, {})", one, other),
            "UPDATE purses SET code = -code WHERE code < 0 AND (SELECT count(*) FROM purses WHERE "
            "code < 0) = 1",
            "UPDATE purses SET code = code - (SELECT sum(code) FROM purses WHERE code < 0) WHERE "
            "code < 0"};
  if (random->chance(0.05))
    return {fmt::format(
        "WITH gone AS (DELETE FROM entries WHERE purse = {0} RETURNING amount) UPDATE purses SET "
        "amount = amount + (SELECT coalesce(sum(amount), 0) FROM gone) WHERE id = {0}",
        one)};
  const uint64_t count = random->chance(0.03) ? 1 + random->below(60) : 1;
  const uint64_t amount = 1 + random->below(9);
  return {fmt::format("UPDATE purses SET amount = amount - {} WHERE id = {}", count * amount, one),
          fmt::format("INSERT INTO entries SELECT {}, {} FROM generate_series(1, {})", other,
                      amount, count)};
}

Task<Result<check::SqlLogin>> SqlSubscribe::subscriber_login(SqlClient* source) {
  check::SqlLogin there{.database = "subscriber"};
  if (subscriber_oid_.empty()) {
    CO_RETURN_IF_ERROR(co_await make_unless_made(source, "CREATE DATABASE subscriber"));
    co_return there;
  }
  const std::string text = "SELECT datname FROM pg_database WHERE oid = " + subscriber_oid_;
  CO_ASSIGN_OR_RETURN(const SqlAnswer found, co_await ask_once(source, text));
  if (found.rows.empty()) co_return unavailable("the node does not know the subscriber");
  there.database = found.rows[0].at(0).value();
  co_return there;
}

Task<Status> SqlSubscribe::reach(SqlClient* source, SqlClient* copy) {
  CO_RETURN_IF_ERROR(co_await copy->connect(source->address(), kSubscriberPatience));
  CO_ASSIGN_OR_RETURN(const std::string reached, co_await oid_of_own_database(copy));
  if (subscriber_oid_.empty()) subscriber_oid_ = reached;
  // A swap whose client has left may still arrive.
  if (reached != subscriber_oid_) co_return unavailable("the names were swapped before the login");
  const std::vector<std::string> steps = subscriber_steps();
  for (; steps_done_ < steps.size(); ++steps_done_)
    CO_RETURN_IF_ERROR(co_await make_unless_made(copy, steps[steps_done_]));
  CO_ASSIGN_OR_RETURN(const SqlAnswer enabled, co_await ask_once(copy, kEnabledSubscription));
  if (enabled.rows.empty())
    CO_RETURN_IF_ERROR(co_await ask_once(copy, "ALTER SUBSCRIPTION s ENABLE"));
  co_return Status();
}

Task<Status> SqlSubscribe::inspect(SqlClient* copy) {
  auto asking =
      ask_once(copy,
               "SELECT (SELECT count(*) FROM pg_subscription_rel WHERE srsubstate = 'r'), "
               "(SELECT sum(amount) FROM purses) + (SELECT coalesce(sum(amount), 0) FROM entries), "
               "(SELECT min(error) FROM quorate.jobs WHERE command = 'SUBSCRIPTION' AND state IN "
               "('paused', 'failed'))");
  CO_ASSIGN_OR_RETURN(const SqlAnswer seen, co_await asking);
  const SqlAnswer::Row& row = seen.rows.at(0);
  if (row[2]) violated("the subscription has stopped: " + *row[2]);
  if (ready_ && row[1] != "0") violated("the subscriber's sum is " + row[1].value_or("NULL"));
  // The view is not of the statement's snapshot.
  ready_ = real_time() && row[0] == "2";
  co_return Status();
}

// The other database has the same tables, so a subscription that went there would meet no error.
// With `copy` still connected, the swap is refused, unless that session is lost meanwhile.
Task<Status> SqlSubscribe::swap_names(SqlClient* source, SqlClient* copy, bool leaves) {
  if (leaves) {
    CO_RETURN_IF_ERROR(co_await ask_once(copy, "ALTER SUBSCRIPTION s DISABLE"));  // until reach()
    copy->close();
    CO_RETURN_IF_ERROR(
        co_await make_unless_made(source, "CREATE DATABASE twin TEMPLATE subscriber"));
  }
  CO_RETURN_IF_ERROR(co_await ask_once(source, kSwapDatabaseNames));
  if (leaves) co_return Status();
  CO_ASSIGN_OR_RETURN(const std::string now, co_await oid_of_own_database(copy));
  if (now != subscriber_oid_)
    violated(fmt::format("a session has moved from database {} to {}", subscriber_oid_, now));
  co_return Status();
}

Task<Status> SqlSubscribe::visit(SqlClient* source, Random* random) {
  CO_ASSIGN_OR_RETURN(const check::SqlLogin there, co_await subscriber_login(source));
  SqlClient copy(env(), there);
  CO_RETURN_IF_ERROR(co_await reach(source, &copy));
  CO_RETURN_IF_ERROR(co_await inspect(&copy));
  if (random->chance(0.12)) {
    const bool leaves = random->chance(0.6);
    co_return co_await swap_names(source, &copy, leaves);
  }
  if (!random->chance(change_chance_)) co_return Status();
  if (ready_ && random->chance(0.4)) {
    CO_ASSIGN_OR_RETURN(const bool applies, co_await applies_while_disabled(&copy));
    if (applies && real_time()) violated("a disabled subscription has changed rows");
    co_return Status();
  }
  const char* const change = kSubscriberChanges[random->below(std::size(kSubscriberChanges))];
  CO_RETURN_IF_ERROR(co_await ask_once(&copy, change));
  co_return Status();
}

Task<void> SqlSubscribe::step(SqlClient* client, Random* random) {
  if (random->chance(0.3) && !std::exchange(visiting_, true)) {
    const Status visited = co_await visit(client, random);
    if (!visited.ok()) env().log.info("the subscriber's client fails: {}", visited.message());
    visiting_ = false;
    co_return;
  }
  Statements writes(draw_writes(random));
  const std::string begin = "BEGIN";
  (void)co_await transact(client, random, &writes, begin);
}

Task<Status> SqlSubscribe::compare(SqlClient* source) {
  const std::string all_rows(kAllSubscribedRows);
  CO_ASSIGN_OR_RETURN(const SqlAnswer wanted, co_await insist(source, all_rows));
  CO_ASSIGN_OR_RETURN(const check::SqlLogin there, co_await subscriber_login(source));
  SqlClient copy(env(), there);
  CO_RETURN_IF_ERROR(co_await reach(source, &copy));
  CO_RETURN_IF_ERROR(co_await inspect(&copy));
  CO_ASSIGN_OR_RETURN(const SqlAnswer damage,
                      co_await ask_once(&copy, "SELECT v::text FROM quorate.verify() v"));
  if (!damage.rows.empty())
    violated("the subscriber is damaged: " + damage.rows[0][0].value_or(""));
  CO_ASSIGN_OR_RETURN(const SqlAnswer got, co_await ask_once(&copy, all_rows));
  if (got.rows == wanted.rows) co_return Status();
  CO_ASSIGN_OR_RETURN(const SqlAnswer job,
                      co_await ask_once(&copy, "SELECT min(error) FROM quorate.jobs"));
  co_return unavailable(fmt::format("the subscriber's {} rows are not the publisher's {}: {}",
                                    got.rows.size(), wanted.rows.size(),
                                    job.rows.at(0)[0].value_or("no error")));
}

Task<Result<std::string>> SqlSubscribe::judge(SqlClient* client) {
  const runtime::Instant deadline = env().executor->now() + kCatchUpLimit;
  const std::string kept =
      "SELECT 1 FROM pg_replication_slots WHERE slot_name = 's' AND wal_status <> 'lost'";
  while (violation().empty()) {
    const Status same = co_await compare(client);
    if (same.ok()) break;
    // A full disk or a recovery may cost the slot.
    CO_ASSIGN_OR_RETURN(const SqlAnswer slots, co_await insist(client, kept));
    if (slots.rows.empty()) break;
    if (env().executor->now() > deadline) co_return same.message();
    auto resting = runtime::sleep_for(*env().executor, std::chrono::seconds(1));
    (void)co_await resting;
  }
  co_return violation();
}

}  // namespace quorate::sim
