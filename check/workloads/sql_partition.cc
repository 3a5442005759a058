#include "check/workloads/sql_partition.h"

#include <fmt/format.h>

namespace quorate::check {
namespace {

constexpr int64_t kPartitionedRows = 18;

// Partition n takes the rows of zone n. The default one takes what no attached one does.
constexpr const char* kPartitionCensus =
    "SELECT count(*), count(DISTINCT id), "
    "(SELECT count(*) FROM parts WHERE tableoid::regclass::text NOT IN ('rest', 'part' || zone)), "
    "(SELECT count(*) FROM rest JOIN pg_inherits ON inhrelid::regclass::text = 'part' || zone) "
    "FROM (SELECT id FROM part0 UNION ALL SELECT id FROM part1 UNION ALL SELECT id FROM part2 "
    "UNION ALL SELECT id FROM rest) a";

std::string judge_census(const SqlAnswer& answer) {
  const auto& row = answer.rows.at(0);
  if (sql_int(row.at(0)) != kPartitionedRows || sql_int(row.at(1)) != kPartitionedRows)
    return fmt::format("{} rows with {} ids, not {}", sql_int(row[0]), sql_int(row[1]),
                       kPartitionedRows);
  const int64_t outside = sql_int(row.at(2)) + sql_int(row.at(3));
  return outside == 0 ? "" : fmt::format("{} rows are outside their partition's bound", outside);
}

// Many fail: a bound or a missing partition is in their way.
std::string draw_partition_write(runtime::Random& random) {
  const uint64_t id = random.below(kPartitionedRows), zone = random.below(4),
                 part = random.below(3);
  switch (random.below(6)) {
    case 0:
      return fmt::format("UPDATE part{} SET zone = {} WHERE id % 3 = {}", part, zone, id % 3);
    case 1:
      return fmt::format("UPDATE part{0} SET zone = {0}", part);
    case 2:
      return "UPDATE rest SET zone = 3";
    default:
      return fmt::format("UPDATE parts SET zone = {} WHERE id = {}", zone, id);
  }
}

}  // namespace

std::vector<std::string> SqlPartition::tables() const {
  return {"CREATE TABLE parts (id int, zone int, PRIMARY KEY (id, zone)) PARTITION BY LIST (zone)",
          "CREATE TABLE part0 PARTITION OF parts FOR VALUES IN (0)",
          "CREATE TABLE part1 PARTITION OF parts FOR VALUES IN (1)",
          "CREATE TABLE part2 (zone int NOT NULL, id int NOT NULL)",
          "CREATE TABLE rest PARTITION OF parts DEFAULT",
          "INSERT INTO part2 VALUES (1, 0)",  // must change before its table can be attached
          fmt::format("INSERT INTO parts SELECT i, i % 2 FROM generate_series(1, {}) i",
                      kPartitionedRows - 1)};
}

runtime::Task<void> SqlPartition::step(SqlClient* client, runtime::Random* random) {
  const uint64_t dice = random->below(40), part = std::min<uint64_t>(random->below(5), 2);
  const bool changes = dice < 3, looks = dice >= 30;
  std::vector<std::string> texts(1, kPartitionCensus);
  if (dice == 0)
    texts[0] = fmt::format("ALTER TABLE parts DETACH PARTITION part{}", part);
  else if (changes)
    texts[0] = fmt::format("ALTER TABLE parts ATTACH PARTITION part{0} FOR VALUES IN ({0})", part);
  else if (!looks)
    texts[0] = draw_partition_write(*random);
  if (changes && random->chance(0.7)) {
    perhaps_cancel(client);
    Result<SqlAnswer> done = co_await client->query(std::move(texts[0]), std::chrono::seconds(60));
    count(env(), done.status(), "a change", 0);
    co_return;
  }
  Statements script(std::move(texts));
  std::string begin = looks ? begin_look(random) : "BEGIN";
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!looks || !done.ok()) co_return;
  const std::string wrong = judge_census(script.answers[0]);
  if (!wrong.empty()) find("a snapshot: " + wrong, script.trail);
}

runtime::Task<Result<std::string>> SqlPartition::judge(SqlClient* client) {
  std::string ask = kPartitionCensus;
  CO_ASSIGN_OR_RETURN(const SqlAnswer census, co_await insist(client, std::move(ask)));
  co_return judge_census(census);
}

}  // namespace quorate::check
