#include "check/workloads/sql_outbox.h"

#include <fmt/format.h>

#include "runtime/sync.h"

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr uint64_t kOutboxStreams = 4;
constexpr int kSecondsUntilPositionPasses = 60;

}  // namespace

std::vector<std::string> SqlOutbox::tables() const {
  return {
      "CREATE TABLE outbox (stream int, xid bigint DEFAULT txid_current(), PRIMARY KEY (stream, "
      "xid))"};
}

Task<void> SqlOutbox::follow(SqlClient* client, Random* random) {
  const int64_t from = position_;
  std::vector<std::string> texts;
  // In a block, the snapshot can be much older than the call.
  if (random->chance(0.5)) texts.emplace_back("SELECT FROM outbox WHERE stream = 0 LIMIT 1");
  texts.push_back(fmt::format(
      "SELECT txid_snapshot_xmin(txid_current_snapshot()), count(*) FROM outbox WHERE stream IN "
      "(0, 1, 2, 3) AND xid >= {} AND xid < txid_snapshot_xmin(txid_current_snapshot())",
      from));
  Statements script(std::move(texts));
  std::string begin = random->chance(0.5) ? "BEGIN" : "BEGIN READ ONLY";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok()) co_return;
  const auto& row = script.answers.back().rows.at(0);
  readings_.push_back({from, sql_int(row.at(0)), sql_int(row.at(1))});
  position_ = std::max(position_, readings_.back().to);
}

Task<void> SqlOutbox::step(SqlClient* client, Random* random) {
  if (random->chance(0.4)) {
    co_await follow(client, random);
    co_return;
  }
  std::string insert = fmt::format("INSERT INTO outbox VALUES ({})", random->below(kOutboxStreams));
  if (random->chance(0.3)) {
    (void)co_await once(client, std::move(insert));
    co_return;
  }
  std::vector<std::string> texts{std::move(insert), "SELECT 1"};
  if (random->chance(0.1)) texts.emplace_back("ROLLBACK AND CHAIN");
  Statements script(std::move(texts));
  std::string begin = "BEGIN";
  (void)co_await transact(client, random, &script, std::move(begin));
}

Task<Result<bool>> SqlOutbox::position_passes(SqlClient* client, int64_t xid) {
  for (int second = 0; second < kSecondsUntilPositionPasses; ++second) {
    std::string text = "SELECT txid_snapshot_xmin(txid_current_snapshot())";
    CO_ASSIGN_OR_RETURN(const SqlAnswer bound, co_await insist(client, std::move(text)));
    if (sql_int(bound.rows.at(0).at(0)) > xid) co_return true;
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env().executor, std::chrono::seconds(1)));
  }
  co_return false;
}

Task<Result<std::string>> SqlOutbox::judge(SqlClient* client) {
  std::string text = "SELECT xid FROM outbox ORDER BY xid";
  CO_ASSIGN_OR_RETURN(const SqlAnswer stored, co_await insist(client, std::move(text)));
  std::vector<int64_t> xids;
  xids.reserve(stored.rows.size());
  for (const auto& row : stored.rows) xids.push_back(sql_int(row.at(0)));
  if (const auto twice = std::ranges::adjacent_find(xids); twice != xids.end())
    co_return fmt::format("two transactions have committed with the ID {}", *twice);
  for (const Reading& r : readings_) {
    const int64_t events = std::max<int64_t>(
        0, std::ranges::lower_bound(xids, r.to) - std::ranges::lower_bound(xids, r.from));
    if (events != r.events)
      co_return fmt::format("a reader found {} events from {} up to its xmin {}, but there are {}",
                            r.events, r.from, r.to, events);
  }
  if (xids.empty()) co_return std::string();
  CO_ASSIGN_OR_RETURN(const bool passes, co_await position_passes(client, xids.back()));
  co_return std::string(passes ? "" : "xmin stays below the last event, though nothing runs");
}

}  // namespace quorate::check
