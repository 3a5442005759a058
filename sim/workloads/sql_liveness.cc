#include "sim/workloads/sql_liveness.h"

#include <fmt/format.h>

#include "runtime/sync.h"

namespace quorate::sim {

using check::SqlClient;
using runtime::Random;
using runtime::Task;

namespace {

// The counters lie in so many ranges. Each has one counter for every owner, and a shared one.
constexpr size_t kCounterRanges = 3, kCounterOwners = 6, kSharedCounter = kCounterOwners;
constexpr size_t kCountersARange = 20;
constexpr size_t kLongBlockStatements = 12;
// Longer than the check's bound, so that a statement which hangs is not cut short.
constexpr runtime::Duration kProbePatience = std::chrono::seconds(20);

size_t counter_of(size_t owner, size_t range) {
  return range % kCounterRanges * kCountersARange + owner;
}

// Most of a run's time would go into the two kinds that are dear: each node reads the catalog anew
// after a schema change.
uint64_t pause_most_ms(SqlLiveness::Kind kind) {
  if (kind == SqlLiveness::Kind::kSchema) return 12'000;
  return kind == SqlLiveness::Kind::kLongBlock ? 8'000 : 3'000;
}

}  // namespace

SqlLiveness::SqlLiveness(Random random) : SqlWorkload(random) {}

std::vector<std::string> SqlLiveness::tables() const {
  std::vector<std::string> out = {
      "CREATE TABLE counters (id int PRIMARY KEY, n bigint NOT NULL)",
      "CREATE TABLE tickets (id bigserial PRIMARY KEY)", "CREATE TABLE gate (id int PRIMARY KEY)",
      fmt::format("INSERT INTO counters SELECT i, 0 FROM generate_series(0, {}) i",
                  kCounterRanges * kCountersARange - 1)};
  for (size_t owner = 0; owner < kCounterOwners; ++owner)
    out.push_back(fmt::format("CREATE TABLE own_{} (id int PRIMARY KEY)", owner));
  return out;
}

std::vector<std::string> SqlLiveness::splits() const {
  return {fmt::format("ALTER TABLE counters SPLIT AT VALUES ({}), ({})", kCountersARange,
                      2 * kCountersARange)};
}

Task<Status> SqlLiveness::run(SqlClient* client, Random* random, Kind kind, size_t owner) {
  std::vector<std::string> texts;
  int64_t increments = 0;
  const size_t first = random->below(kCounterRanges);
  switch (kind) {
    case Kind::kSharedRows:
      increments = 2;
      texts = {fmt::format("UPDATE counters SET n = n + 1 WHERE id IN ({}, {})",
                           counter_of(kSharedCounter, first),
                           counter_of(kSharedCounter, first + 1))};
      break;
    case Kind::kLongBlock:
      increments = 1;
      texts = {"BEGIN"};
      for (size_t i = 0; i < kLongBlockStatements; ++i) {
        const size_t unwritten = kSharedCounter + 1 + i;
        texts.push_back(
            fmt::format("SELECT n FROM counters WHERE id = {}", counter_of(unwritten, first)));
      }
      texts.push_back(
          fmt::format("UPDATE counters SET n = n + 1 WHERE id = {}", counter_of(owner, first + 1)));
      texts.emplace_back("COMMIT");
      break;
    case Kind::kSequence:
      texts = {"INSERT INTO tickets DEFAULT VALUES"};
      break;
    case Kind::kTableLock:
      texts = {fmt::format(
          "BEGIN; LOCK TABLE gate IN SHARE MODE; LOCK TABLE own_{} IN EXCLUSIVE MODE; COMMIT",
          owner)};
      break;
    case Kind::kAdvisory:
      texts = {fmt::format("SELECT pg_advisory_xact_lock_shared({}), pg_advisory_xact_lock({})",
                           kSharedCounter, owner)};
      break;
    case Kind::kSchema:
      texts = {fmt::format("COMMENT ON TABLE own_{} IS '{}'", owner, random->below(1'000))};
      break;
  }
  Status outcome;
  for (size_t i = 0; i < texts.size() && outcome.ok(); ++i) {
    const Result<check::SqlAnswer> answer = co_await client->query(texts[i], kProbePatience);
    outcome = answer.status();
    if (i + 1 == texts.size() && outcome.code() == StatusCode::kUnavailable)
      outcome = ambiguous(outcome.message());
  }
  if (outcome.ok()) increments_ += increments;
  if (outcome.code() == StatusCode::kAmbiguous) unknown_increments_ += increments;
  if (!outcome.ok()) client->close();
  count(env(), outcome, kKindNames[static_cast<size_t>(kind)], owner + 1);
  co_return outcome;
}

// These sessions take no locks that the probes need: they move between nodes, also to lost ones.
Task<void> SqlLiveness::step(SqlClient* client, Random* random) {
  const Kind kind = random->chance(0.5) ? Kind::kSharedRows : Kind::kSequence;
  (void)co_await run(client, random, kind, kCounterOwners - 1);
  (void)co_await runtime::sleep_for(*env().executor,
                                    std::chrono::milliseconds(random->below(2'000)));
}

Task<void> SqlLiveness::probe(size_t host, Kind kind, uint64_t seed) {
  const Running running(*this);
  Random random(seed);
  SqlClient client(env(), login());
  while (!stopped()) {
    Status outcome;
    if (!client.connected())
      outcome = co_await client.connect(addresses()[host], std::chrono::seconds(1));
    if (outcome.ok()) outcome = co_await run(&client, &random, kind, host);
    const auto pause =
        std::chrono::milliseconds(random.below(outcome.ok() ? pause_most_ms(kind) : 200));
    // The bound is for the time that a client waits, so its own pause does not count.
    if (outcome.ok()) last_commits_[{host, kind}] = env().executor->now() + pause;
    (void)co_await runtime::sleep_for(*env().executor, pause);
  }
}

Task<Result<std::string>> SqlLiveness::judge(SqlClient* client) {
  const std::string text = "SELECT sum(n) FROM counters";
  CO_ASSIGN_OR_RETURN(const check::SqlAnswer answer, co_await insist(client, text));
  const int64_t sum = check::sql_int(answer.rows.at(0).at(0));
  if (sum >= increments_ && sum <= increments_ + unknown_increments_) co_return std::string();
  co_return fmt::format(
      "the counters hold {}, after {} acknowledged increments and {} unknown ones", sum,
      increments_, unknown_increments_);
}

}  // namespace quorate::sim
