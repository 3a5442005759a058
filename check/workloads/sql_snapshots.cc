#include "check/workloads/sql_snapshots.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr char kCommitted[] = "BEGIN ISOLATION LEVEL READ COMMITTED";
constexpr char kRepeatable[] = "BEGIN ISOLATION LEVEL REPEATABLE READ";
constexpr char kSerializable[] = "BEGIN ISOLATION LEVEL SERIALIZABLE";
constexpr char kOldCodes[] =
    "SELECT format('badge %s is worn with code %s, but has %s', id, w.code, b.code) "
    "FROM badges b JOIN wearers w ON badge = id WHERE w.code <> b.code";

// Long enough, now and then, for a schema change and a commit after it.
std::string snapshot_pause(Random& random) {
  return fmt::format("SELECT pg_sleep({} / 1000.0)", random.below(random.chance(0.3) ? 600 : 40));
}

}  // namespace

// The client keeps the number, since the rollback undoes all that the server could keep.
class SqlSnapshots::Draw final : public Script {
 public:
  explicit Draw(std::string pause) : pause_(std::move(pause)) {}
  void begin() override { at_ = 0; }
  std::string next(const SqlAnswer& answer) override {
    switch (at_++) {
      case 0:
        return "SAVEPOINT s; SELECT n FROM counter";
      case 1:
        give_up = answer.rows.empty();
        if (!give_up) number_ = sql_int(answer.rows[0].at(0)) + 1;
        return "ROLLBACK TO s; " + pause_;
      case 2:
        return fmt::format("UPDATE counter SET n = {0}; INSERT INTO drawn VALUES ({0})", number_);
      default:
        return {};
    }
  }

 private:
  const std::string pause_;
  int at_ = 0;
  int64_t number_ = 0;
};

SqlSnapshots::SqlSnapshots(Random random)
    : SqlWorkload(random),
      badges_(1 + random.below(4)),
      change_chance_(0.1 * static_cast<double>(1 + random.below(4))) {}

std::vector<std::string> SqlSnapshots::tables() const {
  return {
      "CREATE TABLE badges (id int PRIMARY KEY, code int UNIQUE, n int)",
      "CREATE TABLE wearers (badge int NOT NULL, code int NOT NULL)",
      fmt::format("INSERT INTO badges SELECT i, i, 0 FROM generate_series(0, {}) i", badges_ - 1),
      "CREATE TABLE desks (id int PRIMARY KEY, n int)",
      "INSERT INTO desks VALUES (0, 0)",
      "CREATE TABLE turns (desk int REFERENCES desks, n int NOT NULL)",
      "CREATE TABLE pieces (k int NOT NULL) PARTITION BY LIST (k)",
      "CREATE TABLE tally (id int PRIMARY KEY, n int NOT NULL)",
      "INSERT INTO tally VALUES (0, 0)",
      "CREATE TABLE counter (id int PRIMARY KEY, n int NOT NULL)",
      "INSERT INTO counter VALUES (0, 0)",
      "CREATE TABLE drawn (n int NOT NULL)"};
}

Task<void> SqlSnapshots::step(SqlClient* client, Random* random) {
  const uint64_t kind = random->below(4);
  if (kind == 0) return use_badge(client, random);
  if (kind == 3) return take_turn(client, random);
  return kind == 1 ? use_pieces(client, random) : use_counter(client, random);
}

Task<void> SqlSnapshots::use_badge(SqlClient* client, Random* random) {
  const uint64_t id = random->below(badges_), kind = random->below(8);
  std::vector<std::string> texts;
  std::string begin = kCommitted;
  if (kind < 4) {
    texts.emplace_back("SELECT count(*) FROM badges");
    texts.push_back(snapshot_pause(*random));
    texts.push_back(fmt::format(
        "INSERT INTO wearers SELECT id, code FROM badges WHERE id = {} FOR KEY SHARE", id));
    if (kind > 0) begin = kind == 1 ? kSerializable : kRepeatable;
  } else if (kind < 6) {
    // The second statement sees all whom the first has waited for.
    texts.push_back(fmt::format("UPDATE badges SET code = code + {} WHERE id = {}", badges_, id));
    texts.push_back(fmt::format("DELETE FROM wearers WHERE badge = {}", id));
  } else {
    texts.push_back(kind == 6 ? fmt::format("UPDATE badges SET n = n + 1 WHERE id = {}", id)
                              : kOldCodes);
  }
  Statements script(texts);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (done.ok() && kind == 7 && !script.answers[0].rows.empty())
    find(script.answers[0].rows[0].at(0).value_or(""), script.trail);
}

// The foreign key's check asks for the lock a second time.
Task<void> SqlSnapshots::take_turn(SqlClient* client, Random* random) {
  std::vector<std::string> texts{
      "SELECT FROM desks WHERE id = 0 FOR UPDATE",
      "SELECT set_config('turn.n', (coalesce(max(n), 0) + 1)::text, true) FROM turns",
      snapshot_pause(*random), "INSERT INTO turns VALUES (0, current_setting('turn.n')::int)"};
  if (random->chance(0.3)) texts.emplace_back("UPDATE desks SET n = n + 1 WHERE id = 0");
  Statements script(std::move(texts));
  std::string begin = kCommitted;
  (void)co_await transact(client, random, &script, std::move(begin));
}

// Many changes fail, since the partition is there already or is not.
Task<void> SqlSnapshots::use_pieces(SqlClient* client, Random* random) {
  const bool changes = random->chance(change_chance_);
  const uint64_t k = random->below(4);
  const std::string count = "SELECT (SELECT count(*) FROM pieces), n FROM tally";
  std::vector<std::string> texts;
  std::string begin = kCommitted;
  if (!changes) {
    texts = {count};
    if (random->chance(0.7)) texts = {count, snapshot_pause(*random), count};
    begin = random->chance(0.7) ? kSerializable : kRepeatable;
  } else if (random->chance(0.4)) {
    texts.push_back(fmt::format("DROP TABLE piece_{}; UPDATE tally SET n = n - 1", k));
  } else {
    texts.push_back(
        fmt::format("CREATE TABLE piece_{0} (k int NOT NULL); INSERT INTO piece_{0} VALUES ({0}); "
                    "ALTER TABLE pieces ATTACH PARTITION piece_{0} FOR VALUES IN ({0}); "
                    "UPDATE tally SET n = n + 1",
                    k));
  }
  Statements script(texts);
  const Status done = co_await transact(client, random, &script, std::move(begin));
  if (!done.ok() || changes) co_return;
  const auto& first = script.answers.front().rows;
  if (first != script.answers.back().rows)
    find("a partitioned table has changed within one snapshot", script.trail);
  if (first.size() != 1 || first[0].at(0) != first[0].at(1))
    find("a snapshot has half of a transaction that changed partitions", script.trail);
}

Task<void> SqlSnapshots::use_counter(SqlClient* client, Random* random) {
  if (random->chance(change_chance_)) {
    std::string rewrite = "ALTER TABLE counter ALTER n TYPE int USING n + 0";
    (void)co_await once(client, std::move(rewrite));
    co_return;
  }
  Draw script(snapshot_pause(*random));
  std::string begin = random->chance(0.7) ? kSerializable : kRepeatable;
  (void)co_await transact(client, random, &script, std::move(begin));
}

Task<Result<std::string>> SqlSnapshots::judge(SqlClient* client) {
  std::vector<std::string> texts{
      kOldCodes,
      "SELECT format('number %s was drawn twice', n) FROM drawn GROUP BY n HAVING count(*) > 1",
      "SELECT format('turn %s was taken twice', n) FROM turns GROUP BY n HAVING count(*) > 1"};
  CO_ASSIGN_OR_RETURN(const std::vector<SqlAnswer> found, co_await insist_all(client, texts));
  for (const SqlAnswer& wrong : found)
    if (!wrong.rows.empty()) co_return wrong.rows[0].at(0).value_or("");
  co_return std::string();
}

}  // namespace quorate::check
